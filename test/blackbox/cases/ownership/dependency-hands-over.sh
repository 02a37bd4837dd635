#!/bin/bash
# Sets replace an exclusive program that replicas name in depends_on. Each must succeed without an overlap, wherever the
# two programs run. If the replicas fail, the rollback must start the old program before it restores them.
# weight: 6
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../successors.bash"
bare
web() { printf '[program:web]\ncommand=%s\nreplicas=3\nstartretries=0\ndepends_on=%s\n' "${2:-sleep 1000}" "$1" >"$d/set/web.conf"; }
fail_after_handover() { # fail_after_handover FORM NAME NODES
	local before=$current
	define "$@"
	web "$2" false
	must 1 sv 1 apply --yes --soak 1 "$d/set"
	[[ $said == *"is withdrawn; set"* ]] || wrong "the rollback has failed: $said"
	current=$before
	takes_over "$current"
}
web ledger
change_to quorum ledger n3
web books
change_to quorum books n3
fail_after_handover replica accounts n1

web accounts
define replica accounts n2
ends_with 1 'web would wait in vain for accounts.*omit --first' sv 1 apply --yes --first n1 "$d/set"
change_to replica accounts n2
fail_after_handover quorum ledger n1
must 0 sv 2 apply --yes --soak 1 --back
takes_over quorum/books
right "each program has stopped before its successor began, and the replicas have followed"
