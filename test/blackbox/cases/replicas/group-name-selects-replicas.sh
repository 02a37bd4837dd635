#!/bin/bash
# A user gives commands the name of a group that is no app. It should select the group's replicas, unless a process has that name.
# A restart should leave alone what the user has stopped. With --soak, it should halt at the first replica that dies.
. "$(dirname "$0")/../lib.bash"
conf <<X
[group:shop]
programs=web,beat,report,plain
[program:web]
command=sh -c 'echo begins; echo >>$d/starts; [ -e $d/broken ] || exec sleep 1000; sleep 0.5; exit 3'
startsecs=0
replicas=2
autorestart=false
[program:beat]
command=sleep 1000
startsecs=0
replicas=1
[program:report]
command=true
schedule=@yearly
replicas=1
[program:plain]
command=sleep 1000
startsecs=0
[group:mail]
programs=mail,send
[program:mail]
command=sleep 1000
startsecs=0
[program:send]
command=sleep 1000
startsecs=0
replicas=1
X
has_started() { [ "$(wc -l <"$d/starts")" = "$1" ]; }
up
ends_with 0 ready ctl wait --timeout 60
plain=$(ctl pid shop:plain)
[[ $(ctl status shop) =~ shop:web_1\ +RUNNING ]] || wrong "status shop prints: $(ctl status shop)"
logs_both() { [ "$(ctl logs shop | grep -c begins)" = 2 ]; }
soon logs_both || timed_out "logs shop prints: $(ctl logs shop)"

ends_with 0 stopped ctl stop shop:beat shop:report
ends_with 0 'web_1: started' ctl restart shop
soon has_started 4 || wrong "restart shop has not restarted both replicas"
is shop:beat_0 STOPPED || wrong "restart shop has started a stopped replica"
ends_with 1 'it is stopped' ctl wait shop:report --timeout 0
ends_with 0 'web_1: stopped' ctl stop shop
ends_with 0 'beat_0: started' ctl start shop
[ "$(ctl pid shop:plain)" = "$plain" ] || wrong "the name of the group has selected a process without replicas"
ends_with 0 'plain: started' ctl restart shop shop:plain

ends_with 0 '^mail: stopped$' ctl stop mail
is mail:send_0 RUNNING || wrong "stop mail has stopped more than the process of that name"

ends_with 1 '^shop:plain: ERROR .nothing was restarted' ctl restart shop shop:plain --soak 1
ends_with 0 'web_1: started' ctl restart shop:web --soak 1
soon has_started 10 || wrong "there were $(wc -l <"$d/starts") starts instead of 10"
ctl stop shop:beat >/dev/null
touch "$d/broken"
ends_with 1 'has failed its soak.*mail:send: skipped' ctl restart shop mail:send --soak 1m
has_started 11 || wrong "the restart went on after a replica had died"
right "the name selected the replicas, and the soak halted the restart"
