#!/bin/bash
# A program is FATAL for a moment on a node without the receiver. The node that has the receiver should send that.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
script "$d/receive" "cat >>$d/flags/messages"
script "$d/fail-once" "! mkdir $d/flags/failed && exec sleep 1000"
member 1 <<X
[notify:ops]
command=$d/receive
gather=0
X
member 2 <<X
[program:db]
command=$d/fail-once
autostart=false
startretries=0
X
form
# The second start follows the failure at once.
printf 'start db\nstart db\n' | sv 2 -i >"$d/starts"
await "the receiver misses the failure" grep -qs 'db.*FATAL' "$d/flags/messages"
right "the receiver gets a brief failure of another node"
