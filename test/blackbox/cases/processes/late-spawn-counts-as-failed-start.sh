#!/bin/bash
# The daemon gets no processor for a second now and then (an overloaded or swapping host). Programs that run for 1.2 s with startsecs=1
# and end with status 0 should never count as "exited too quickly". Supervisor passes.
# heavy
# weight: 5
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:p]
command=sleep 1.2
process_name=%(program_name)s_%(process_num)02d
numprocs=40
startsecs=1
autorestart=true
stdout_logfile=NONE
stderr_logfile=NONE
X
up
sleep 2
for i in 1 2 3 4 5 6 7 8 1 2; do
	kill -STOP $pid
	sleep 1.4
	kill -CONT $pid
	sleep 0.0$i # all have ended, and it starts them again
	kill -STOP $pid
	sleep 1.03
	kill -CONT $pid
	sleep 0.6
done
failed=$(grep -c 'exited:.*not expected' "$d/d.log")
[ "$failed" = 0 ] && right "no run of 1.2 s counts as a failed start"
wrong "$failed of $(grep -c exited: "$d/d.log") runs of 1.2 s count as failed starts"
