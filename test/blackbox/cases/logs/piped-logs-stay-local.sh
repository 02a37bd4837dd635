#!/bin/bash
# A script on each host pipes the logs of its own agent. It must get that host's lines, in the form that it parses. With
# CONTROL=1, it names its node.
. "$(dirname "$0")/../lib.bash"
nodes=2
. "$(dirname "$0")/../apps.bash"
members <<X
[program:agent]
command=sh -c "echo ERROR on \$CASE_NODE; exec sleep 1000"
X
form
sleep 4
lines=$(sock 1 logs agent ${CONTROL:+--nodes n1} 2>"$d/err" | cat)
! grep -q 'on n2' <<<"$lines" || wrong "n1's script gets: $(paste -sd'/' <<<"$lines")"
right "it gets: $lines"
