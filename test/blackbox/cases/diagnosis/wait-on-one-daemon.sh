#!/bin/bash
# A script runs wait before a standalone daemon has started. It should end when the slow program is RUNNING, and fail for an
# unknown name, a FATAL program, a program that was just restarted after a crash, and replicas that stop all has left stopped.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:slow]
command=sleep 1000
startsecs=1
[program:once]
command=true
startsecs=0
autorestart=false
[program:bad]
command=false
autostart=false
startretries=0
[program:web]
command=sleep 1000
startsecs=0
replicas=1
X
ctl wait --timeout 60 >"$d/said" &
client=$!
up
wait $client || wrong "wait does not outlast the boot: $(cat "$d/said")"
is slow RUNNING || wrong "wait has ended while slow is $(state slow)"
ends_with 1 'slwo: no node has such' ctl wait slwo --timeout 0
ctl start bad >/dev/null
ends_with 1 'bad: it is FATAL' ctl wait --timeout 0
ends_with 0 ready ctl wait slow once web --timeout 0
for name in slow web:web_0; do
	old=$(ctl pid $name)
	kill -9 "$old"
	runs_again() { is "$1" RUNNING && [ "$(ctl pid "$1")" != "$old" ]; }
	soon runs_again $name || timed_out "$name was not restarted"
	ends_with 1 "$name: it was restarted automatically" ctl wait $name --timeout 0
done
ctl stop all >/dev/null
ends_with 1 'web_0: "stop all" has left it stopped' ctl wait --timeout 0
right "wait outlasted the boot, and named what was missing"
