#!/bin/bash
# A renamed program is compared with the one that has served its domain, stays on its node, and obeys max_per_node=1.
# needs: root curl ip ss unshare
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
# renamed is like version, but names the program after the code.
renamed() {
	version "$@"
	sed -i "s/program:web/program:web$1/" "$d/$1/supvisors.conf"
}
renamed v1 '' max_per_node=1
renamed v2 sick max_per_node=1 ready_timeout=5
renamed v3 '' max_per_node=1
renamed v4 sick=2
gates
form
launch v1
home=$(node_of webv1)
traffic 1 2
mark
must 1 ship 1 v2
clean "a broken version"
must 0 ship 1 v3
clean "a healthy version"
now "the program has left its node" on webv3 "n$home"
! events 'begin|gone' | cut -d' ' -f2 | uniq -d | grep -q begin || wrong "the programs overlap: $(<"$d/events")"
must 1 ship 1 v4 --soak 30
grep -q 'requests' <<<"$said" || wrong "the requests have not failed the version: $said"
calm
expect "after the rollback" "v3 n$home 200" ask 1 /
right "the guards have outlasted the name"
