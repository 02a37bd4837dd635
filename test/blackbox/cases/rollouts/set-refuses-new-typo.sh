#!/bin/bash
# A set has a misspelt "replicas". apply must refuse it and name the correction. It must accept an option of another tool,
# and a typo that is in use already, even if its program moves to another node.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=48760 nodes=2
fleet_node 1 <<<"[program:old]
command=sleep 1000
autostrat=true"
fleet_node 2 </dev/null
mkdir "$d/set"
section() { printf '%s\n' "[program:$1]" 'command=sleep 1000' startsecs=0 "${@:2}" >"$d/set/a.conf"; }
cluster
section web replcias=1
ends_with 1 'a.conf:4: .program:web. replcias: unknown option: write replicas' at 1 apply --yes --soak 0 "$d/set"
at 1 status | grep web && wrong "the refused program exists"

section web team=payments comment=x notes=x
ends_with 0 'is in use' at 1 apply --yes --soak 0 "$d/set"

sed -i '/^\[program:old\]/,/^autostrat=/d' "$d/1/s.conf"
section old autostrat=true nodes=n1
ends_with 0 'autostrat: unknown option: write autostart' at 1 apply --yes --soak 0 "$d/set"
section old autostrat=true nodes=n2
ends_with 0 'autostrat: unknown option: write autostart' at 1 apply --yes --soak 0 "$d/set"
right "only a new typo is refused"
