#!/bin/bash
# A shared folder makes an app sticky. Then scale, rebalance and a deploy with more replicas say why these share a node.
# A rebalance directly after the deploy that makes the folder disposable spreads them.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'written_files=refuse\nshared=pages/'
version v1
launch v1
home=$(place)
must 0 sv 1 run shop --nodes "n$home" -- sh -c 'date >pages/start.txt' </dev/null
note="all replicas of shop stay on n$home.*disposable.*sticky=false"
ends_with 0 "$note" sv 1 scale shop:web=2
ends_with 0 "$note" sv 1 rebalance
version v1 '' replicas=2
ends_with 0 "$note" ship 1 v1
own+=$'\ndisposable=pages/'
version v1 '' replicas=2
must 0 ship 1 v1
ends_with 0 "moved from n$home" sv 1 rebalance
right "the commands explain the single node, and the remedy works at once"
