#!/bin/bash
# A stateless app has SQLite files: a disposable cache in shared, the output of prepare in shared and HOME, the history of a
# shell that run has started, and a shipped file whose journal mode it sets. No command refuses, and the app fails over.
# Only the history gets a warning, and only when the app leaves it, because the app could have created it during run.
# weight: 3
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=3
gates
form
own=$'shared=pages/,geo/\ndisposable=pages/\nsticky=false\nwritten_files=refuse\nprepare=./bin/install'
version v1
script v1/bin/sql 'exec python3 -c "import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(sys.argv[2])" "$@"'
row="'create table if not exists t (x); insert into t values (1)'"
script v1/bin/install "./bin/sql ~/index.db $row && ./bin/sql geo/proj.db $row && date >~/tool"
script v1/bin/start "./bin/sql pages/cache.db $row && ./bin/sql towns.db 'pragma journal_mode=wal' && exec ./bin/web"
sh -c "v1/bin/sql v1/towns.db $row"
sed -i 's|^command=./bin/web|command=./bin/start|' v1/supvisors.conf
silently() {
	must 0 "$@"
	! grep -E 'written|disposable' <<<"$said" || wrong "'${*:1:3}' names a file that is no data"
}
launch v1
# The shell keeps its history open until doctor has looked at the files.
shell='import os, sqlite3, sys
history = sqlite3.connect(os.path.expanduser("~/history.sqlite"))
history.execute("create table t (x)")
print("open", flush=True)
sys.stdin.read()'
session() {
	soon grep -qs open "$d/shell" && sv 1 doctor >"$d/doctor" 2>&1
}
session | sv 1 run shop -- python3 -c "$shell" >"$d/shell" || wrong "run fails: $(cat "$d/shell")"
! grep written "$d/doctor" || wrong "doctor names the open history of a shell"
silently ship 1 v1
now "doctor names a file that is no data" not doctor_names 1 written
first=$(place)
silently sv 1 drain "n$first"
grep -q "leaves the SQLite database [^ ]*/history.sqlite behind on n$first " <<<"$said" || wrong "drain says: $said"
await "doctor does not name the database that the app has left" doctor_names 1 history.sqlite
home=$(place)
blackout "$home"
await "the app does not fail over" on web "n$(other "$first" "$home")"
right "the app was deployed, drained and failed over"
