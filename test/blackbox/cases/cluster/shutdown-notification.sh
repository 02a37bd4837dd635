#!/bin/bash
# An administrator shuts node n2 down for maintenance. [notify:ops] with when=node_lost should stay silent, or say that
# it is a planned shutdown.
. "$(dirname "$0")/../lib.bash"
port=41526 nodes=2
for n in 1 2; do
	node $n <<X
[notify:ops]
when=node_lost
command=/bin/sh -c 'cat >>$d/told; echo >>$d/told'
gather=0
X
done
cluster
at 2 shutdown >/dev/null
soon 10 grep -q n2 "$d/told"
grep n2 "$d/told" 2>/dev/null | grep -qivE 'shut(ting)? ?down|planned' && wrong "the message is: $(grep n2 "$d/told" | head -n 1)"
right "$(grep -s n2 "$d/told" || echo 'no message')"
