#!/bin/bash
# An app on two nodes has stored nothing. data save says so, instead of asking the user to choose a node.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
gates
form
app v1 < <(printf '%s\n' '[app:shop]' '[program:idle]' 'command=sleep 1000' replicas=all)
launch v1
must 1 sv 1 data save shop "$d/shop.tar.gz"
grep -q 'no data to save' <<<"$said" || wrong "data save says: $said"
right "data save says that there is no data"
