#!/bin/bash
# A bad page halts no command if it was bad before, or if the user overrides the gate. The command then warns.
# needs: root curl ip ss unshare
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
for code in v1 v2; do version $code '' replicas=2; done
warns() {
	must 0 "$@"
	grep -q 'warning: .* gives status 500' <<<"$said" || wrong "'$*' does not warn: $said"
}
gates
form
launch v1
from_now_on sick n1 n2
warns ship 1 v2 --soak 0
warns sv 1 drain n2
must 0 sv 1 undrain n2
warns sv 1 rebalance
warns sv 1 restart --force shop:web_0
from_now_on ''
must 0 sv 1 restart --force shop:web_0
! grep -q warning <<<"$said" || wrong "a good page gets a warning: $said"
right "each command has named the bad page"
