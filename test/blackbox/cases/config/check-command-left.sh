#!/bin/bash
# The command of an alive_check hangs, and the daemon is killed and started again three times. The old commands should
# end, as programs that a killed daemon leaves do.
. "$(dirname "$0")/../lib.bash"
mark=$((86400 + $$))
conf <<X
[program:web]
command=sleep 1000
startsecs=0
alive_check=sh -c 'exec sleep $mark'
alive_period=1
alive_timeout=60
X
for i in 1 2 3; do
	up
	soon pgrep -f "^sleep $mark"
	sleep 1
	kill -9 "$pid"
	wait "$pid" 2>/dev/null
done
up
sleep 3
at_most_one() {
	left=$(pgrep -fc "^sleep $mark")
	[ "$left" -le 1 ]
}
soon 30 at_most_one && right "$left command runs"
wrong "$left commands of one check run"
