#!/bin/bash
# The only replica of an app with data stops before its successor starts, also under another name, and can still be scaled.
# Logs are no data. A SQLite database, even one that is newer than the deploy, and max_per_node=2 each allow a spare.
# A rollback to a version without data allows none.
# weight: 3
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
# begins_with EVENT COMMAND...: the first event of this command is "up" with a spare, and "down" without.
begins_with() {
	mark
	must 0 "${@:2}"
	[ "$(events 'up|down' | head -n 1 | cut -d' ' -f2)" = "$1" ] ||
		wrong "'${*:2}' does not begin with $1: $(events 'up|down' | cut -d' ' -f2,3 | paste -sd,)"
}
own=shared=log/ version logs
own=shared=log/,data/
version data
version willing '' max_per_node=2
version renamed
sed -i 's/program:web/program:site/' renamed/supvisors.conf
gates
form
launch logs
begins_with up sv 1 restart --rolling shop:web
must 0 ship 1 data --soak 0
begins_with down ship 1 data --soak 0
begins_with down sv 1 restart --rolling shop:web
begins_with down sv 1 rollback shop 1 --soak 0
begins_with down sv 1 restart --rolling shop:web
begins_with up ship 1 willing --soak 0
begins_with down ship 1 renamed --soak 0
must 0 sv 1 scale shop:site=2
must 0 sv 1 scale shop:site=1
must 0 python3 -c "import sqlite3; sqlite3.connect('$d/1/d.apps/shop/shared/data/db').execute('create table t (x)')"
begins_with up sv 1 restart --rolling shop:site
begins_with up ship 1 renamed --soak 0
right "only the processes that can share the data have overlapped"
