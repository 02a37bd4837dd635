#!/bin/bash
# The node's own file gets a template and the program that reads its target. The first start must find the target.
. "$(dirname "$0")/../lib.bash"
echo 'node {{node}}' >"$d/source"
conf </dev/null
up
add_reader() {
	cat >>"$d/s.conf" <<-X
		[template:$1]
		source=$d/source
		target=$d/$1.cfg
		[program:$1]
		command=sh -c "cat $d/$1.cfg && exec sleep 1000"
		startretries=0
	X
}
add_reader updated
ctl update >/dev/null
add_reader added
{ ctl reread && ctl add added; } >/dev/null
for name in updated added; do
	reach $name 'RUNNING|FATAL'
	is $name RUNNING || wrong "$name was started before its template was written"
done
right "the programs have found their files"
