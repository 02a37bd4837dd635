#!/bin/bash
# An app with soak=6 and max_unavailable=1 goes to five nodes without flags. The first node should soak before any other changes, but the deploy should not stand still
# for the soak after every further node. CONTROL: with --parallel 4.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=5
for v in v1 v2; do app $v <<<$'[app:shop]\nsoak=6\n[program:web]\ncommand=./bin/web\nreplicas=5\nmax_unavailable=1\nstartsecs=0'; done
bare
must 0 sv 1 deploy v1 --soak 0
await "v1 does not run" runs web 5 v1
mark
must 0 sv 1 deploy v2 ${CONTROL:+--parallel 4}
await "v2 does not run" runs web 5 v2
read -r canary pauses < <(events down web | awk 'NR > 1 && $1 - last >= 5.5 {n++; if (NR == 2) c = 1} {last = $1} END {print c + 0, n + 0}')
[ "$canary" = 1 ] || wrong "the second node has changed before the first had soaked"
[ "$pauses" -lt 4 ] || wrong "the deploy has waited for the whole soak after each of five nodes"
right "the deploy has paused $pauses times between five nodes"
