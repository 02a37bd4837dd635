#!/bin/bash
# A restart waits for a program that stops slowly, and meanwhile another user stops a program that the restart has
# stopped already. The later command must win, wherever the program runs and whichever node gets the commands.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=46300 nodes=2
rules "$(application shop 1 "$(optional db 1 n2)")"
configure <<X
$(group shop db)
$(group host agent slow)
[program:worker]
command=sleep 1000
replicas=all
startsecs=0
X
cluster
await_running shop:db

is_in() { at "$1" status "$3" | grep -qw "$2"; }
# overtake N PROCESS RESTART STOP runs the command STOP on n1 while the command RESTART waits for host:slow on node N.
# shellcheck disable=SC2086 # The commands have several words.
overtake() {
	local name
	forget_events
	for name in $(at "$1" start 'host:*' | sed -n 's/^host:\(.*\): started.*/\1/p'); do
		soon happened "start $name n$1" || untried "$name does not start: $(events)"
	done
	forget_events
	hold slow
	submit restart 1 $3
	soon happened "stopping slow n$1" || untried "$3 does not reach the slow program: $(reply restart)"
	[ "$2" = worker ] || soon happened "stopped ${2#*:} " || untried "$3 does not stop $2: $(events)"
	at 1 $4 >"$d/said" || grep -q NOT_RUNNING "$d/said" || untried "$4 fails: $(cat "$d/said")"
	release slow
	soon has_ended restart || timed_out "$3 does not end"
	soon happened "start slow n$1" || wrong "$3 has not started the slow program: $(reply restart)"
	happened "start ${2#*:} " && wrong "$3 has undone the later $4: $(reply restart)"
	reply restart | grep -q "$2.*ERROR" || wrong "$3 does not report that $2 stays stopped: $(reply restart)"
}
overtake 1 host:agent 'restart all' 'stop host:agent'
overtake 2 host:agent 'restart --nodes n2 host:agent host:slow' 'stop --nodes n2 host:agent'

# The cluster only records these stops, because the process is down.
overtake 1 shop:db 'restart shop:db host:slow' 'stop shop:db'
ends_with 0 '' at 1 start shop:db
await_running shop:db
overtake 2 shop:db 'restart --nodes n2 all' 'stop_application shop'
ends_with 0 '' at 1 restart shop:db
await_running shop:db

soon is_in 1 RUNNING worker || untried "the worker does not run"
overtake 1 worker 'restart all' 'stop --nodes n1 worker'
at 1 status --nodes n1 worker | grep -qE 'RUNNING|STARTING' && wrong "restart all has started a replica after its stop"
right "each later stop holds"
