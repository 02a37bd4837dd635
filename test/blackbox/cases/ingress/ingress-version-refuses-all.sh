#!/bin/bash
# A version that answers everything with 400 gets no visitor and is rolled back: with and without a spare, and if the
# only old replica is on another node. With an HTTP check, the end of the soak finds it.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
host=www.example.test domain=http://www.example.test
version v1 '' nodes=n1
version spare strict nodes=n1 ready_timeout=10
version alone strict nodes=n1 max_per_node=1 'ready_check=http://127.0.0.1:%(port)d/' "check_headers=Host: $shop"
version moved strict nodes=n2 ready_timeout=10
rejected() {
	must 1 ship 1 "$1"
	grep -q "$domain .*status 400 (previous version: status 200).*--soak 0" <<<"$said" || wrong "$1 lacks the verdict: $said"
	! grep -q -e --force <<<"$said" || wrong "$1 blames the spare: $said"
	expect "after the version $1" 'v1 n1 200' ask 1 /
}
gates
form
launch v1
grep -q "$domain gives status 200" <<<"$said" || wrong "the first deploy does not print the status: $said"
before=$(live)
shop=$host traffic 1 2
rejected spare
clean "a replica that has never responded well"
calm
now "the old replica was replaced" test "$(live)" = "$before"
rejected alone
rejected moved
right "three bad versions were rolled back"
