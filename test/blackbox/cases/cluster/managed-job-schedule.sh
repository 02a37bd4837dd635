#!/bin/bash
# A job belongs to a managed application, and has no rule QUORUM. Commands for many processes should resume its
# schedule without running it, the cluster's commands should act on all nodes, and why should name a stopped schedule.
. "$(dirname "$0")/../lib.bash"
port=41567 nodes=2
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='db'><start_sequence>1</start_sequence></program><program name='backup'/></programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<X
[group:shop]
programs=db,backup
[program:db]
command=sleep 1000
autostart=false
startsecs=0
[program:backup]
command=sh -c "echo run >>$d/runs; test ! -e $d/slow || exec sleep 1000"
schedule=@every 100d
X
done
cluster
scheduled() {
	local n
	for n in 1 2; do at $n status shop:backup | grep -q 'next run' && printf 'n%s' $n; done
}
is_scheduled() { [ "$(scheduled)" = "$1" ]; }
# expect NODES N COMMAND...: the command succeeds on node N, and then exactly these nodes have the schedule.
expect() {
	local want=$1 said
	shift
	said=$(at "$@") || wrong "${*:2} fails: $said"
	soon is_scheduled "$want" || wrong "after ${*:2} the schedule is on '$(scheduled)', not on '$want': $said"
}
why_says() { at "$1" why shop:backup | grep -q "$2"; }

expect n1n2 2 restart all
expect n1 2 stop shop:backup
soon why_says 1 'schedule is paused on n2:' || timed_out "why says: $(at 1 why shop:backup)"
expect n1n2 1 start --nodes all all
why_says 2 'schedule is paused' && wrong "why calls a resumed schedule stopped"
for selection in 'shop:*' all; do
	expect n1 2 stop shop:backup
	expect n1n2 2 restart --rolling "$selection"
done
expect '' 1 stop_application shop
expect n1n2 2 start_application CONFIG shop
expect '' 2 stop_process shop:backup
at 2 stop_process shop:backup | grep -q NOT_RUNNING || wrong "a second stop_process does not say NOT_RUNNING"
expect n1n2 1 restart_application CONFIG shop
expect '' 1 stop_process all
[ -e "$d/runs" ] && wrong "a command that does not name the job has run it"

at 2 start_process CONFIG shop:backup >/dev/null
soon is_scheduled n1n2 || wrong "after start_process the schedule is on '$(scheduled)'"
expect n1n2 2 restart 'shop:*' # The job ran last on n1.
touch "$d/slow"
at 2 start shop:backup >/dev/null
expect '' 1 stop_application shop
at 2 status shop:backup | grep -q STOPPED || wrong "stop_application leaves a run: $(at 2 status shop:backup)"
right "the schedule is stopped and resumed on the right nodes"
