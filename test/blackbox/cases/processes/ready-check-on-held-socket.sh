#!/bin/bash
# The daemon holds the socket of two servers, and ready_check connects to it. A rolling update to a command that fails
# within startsecs should stop at the first server.
. "$(dirname "$0")/../lib.bash"
put() {
	conf <<X
[program:web]
command=$1
startsecs=$2
startretries=0
numprocs=2
process_name=web_%(process_num)d
sockets=unix://$d/web.sock
ready_check=unix://$d/web.sock
X
}
put 'sleep 1000' 1
up
reach web:web_0 RUNNING
reach web:web_1 RUNNING
put "sh -c 'sleep 0.5; exit 1'" 600
ctl update --rolling && wrong "update --rolling has replaced both servers with one that crashes, and has succeeded"
[ "$(ctl status | grep -c RUNNING)" = 1 ] || wrong "the failed update has left: $(ctl status)"
right "the rolling update has failed at the first server"
