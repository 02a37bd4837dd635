#!/bin/bash
# With written_files=warn, a deploy and a drain name the plain files that they leave behind, and continue.
# A database elsewhere in the app's path is a problem, and refuses a deploy to another node until it is disposable.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=written_files=warn version v1
launch v1
date >"$(seat HOME)/flows.json"
must 0 sv 1 run shop -- touch photo </dev/null
ends_with 0 'warning: .*releases/1/photo.*shared=photo .*disposable=/photo .*copy these files to .*/shared' ship 1 v1
first=$(place)
ends_with 0 'warning: .*/flows.json on n.*disposable=/flows.json ' sv "$(other "$first")" drain "n$first"
must 0 sv 1 undrain "n$first"

must 0 sv 1 run shop -- python3 -c 'import sqlite3; sqlite3.connect("../../top.db").execute("create table t (x)")' </dev/null
await "doctor does not name the database" doctor_names 1 top.db
must 0 sv 1 stop shop
ends_with 1 'not drained.*top.db' sv 1 drain "n$(other "$first")"
must 0 sv 1 drain "n$first"
must 0 sv 1 start shop
must 0 sv 1 undrain "n$first"
own="nodes=n$first"$'\nwritten_files=warn' version v2
ends_with 1 'without the SQLite database .*/top.db.*disposable=/top.db ' ship 1 v2
own="nodes=n$first"$'\nwritten_files=warn\ndisposable=/top.db' version v2
must 0 ship 1 v2
right "plain files get warnings, and the database a refusal"
