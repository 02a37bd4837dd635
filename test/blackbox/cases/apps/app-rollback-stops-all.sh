#!/bin/bash
# The previous version cannot start any more, as after a migration. A rollback must not stop all healthy replicas. CONTROL: it can start.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
bare
for v in v1 v2; do
	app $v <<-X
		[app:shop]
		[program:web]
		command=sh -c 'test ! -e $d/flags/broken-$v && exec ./bin/web'
		replicas=3
		ready_check=log:ready
	X
	must 0 ship 1 $v
done
[ -n "$CONTROL" ] || touch "$d/flags/broken-v1"
mark
sv 1 rollback shop >rollback.out 2>&1
status=$?
[ "$(most_down web)" -lt 3 ] || wrong "the rollback went on after its first replica had failed, and stopped all three (status $status); $(live web | wc -l) serve now"
if [ -z "$CONTROL" ]; then
	[ $status = 1 ] || wrong "the failed rollback has the status $status"
	now "the failed rollback does not name --force" grep -q -e --force rollback.out
	now "the changed node has not returned" runs web 3 v2
fi
right "the app has kept serving"
