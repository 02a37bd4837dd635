#!/bin/bash
# A program fails on n2. A receiver that all nodes have, and one that only n3 has, each get one opening and one closing,
# although the nodes are upgraded in between. So does a receiver on n1 that has the name of the one on n3,
# but another command.
. "$(dirname "$0")/../lib.bash"
port=29960 nodes=3
section() { printf '[notify:%s]\ngather=0\ncommand=sh -c "cat >>%s"\n' "$1" "$d/${2:-$1}"; }
node 1 < <(section everywhere && section single namesake)
node 2 <<X
$(section everywhere)
[program:db]
command=sh -c 'test -e $d/repaired && exec sleep 1000'
ready_check=test -e $d/repaired
autostart=false
startretries=0
X
node 3 < <(section everywhere && section single)
cluster
at 2 start db >/dev/null 2>&1
for receiver in everywhere single namesake; do
	soon grep -q 'db.* is FATAL' "$d/$receiver" || timed_out "$receiver has no opening"
done
# A message arrives a moment before its sender stores that.
has_stored() { [ "$(cat "$d"/?/d.state/notify.json | grep -c program/db)" = 5 ]; }
soon has_stored || timed_out "the nodes have not stored the openings"
for n in 1 2 3; do
	at "$n" upgrade >/dev/null || untried "the upgrade of n$n has failed"
done
touch "$d/repaired"
at 2 start db >/dev/null || untried "db does not start"
for receiver in everywhere single namesake; do
	soon $((70 + PATIENCE)) grep -q 'resolved: db' "$d/$receiver" || timed_out "$receiver has no closing"
	[ "$(grep -c '^[^ ].*FATAL' "$d/$receiver")" = 2 ] || wrong "$receiver got: $(cat "$d/$receiver")"
done
right "each receiver got one opening and one closing"
