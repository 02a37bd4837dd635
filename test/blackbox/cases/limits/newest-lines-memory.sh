#!/bin/bash
# A user asks for the newest lines of two nodes with a large number. The result should be exact, and the memory of both
# daemons should stay small. A huge regular expression should be refused.
# heavy
# needs: python3
. "$(dirname "$0")/../lib.bash"
port=23870 nodes=2
for n in 1 2; do
	node $n <<<$'[program:web]\ncommand=sleep 1000\n'"stdout_logfile=$d/web$n.log"
	seq 400000 >"$d/web$n.log"
done
cluster
said=$(at 1 logs web --nodes all -n 500000 | awk 'NR == 1 { first = $NF } END { print NR, first, $NF }')
[ "$said" = "500000 300001 400000" ] || wrong "the count, the first and the last line are $said"
ends_with 0 '^4000 396001$' python3 -c "import xmlrpc.client
lines = xmlrpc.client.ServerProxy('http://127.0.0.1:$((port + 1))').ops.logs({'n': 4000, 'nodes': ['n2']})
print(len(lines), lines[0]['text'])"
ends_with 2 'more than 50000 terms' at 1 logs web --grep "$(printf 'x{1000}%.0s' {1..2000})"
for daemon in "$node1" "$node2"; do
	peak=$(awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$daemon/status")
	((peak < 130)) || wrong "a daemon took $peak MB"
done
right "the lines are exact, and the second daemon took $peak MB"
