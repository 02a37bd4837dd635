#!/bin/bash
# A program, a step and a replica cannot start on n1, so the cluster runs them on n2. The shipped Prometheus rules must be
# quiet, also after a stop. They must still fire for a plain program that fails on one of its hosts, for a program that fails on
# all nodes, and for a plain job in a group that also has a job with replicas.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../prometheus.bash"
port=41230 nodes=2
rules "<application name='shop'><start_sequence>1</start_sequence><programs>
	<program name='migrate'><identifiers>n1,n2</identifiers><start_sequence>1</start_sequence><wait_exit>true</wait_exit>
	<step_scope>CLUSTER</step_scope></program>
	<program name='db'><identifiers>n1,n2</identifiers><start_sequence>2</start_sequence></program>
	</programs></application>"
for n in 1 2; do
	mkdir "$d/bin$n"
	node $n "rules_files=$d/rules.xml" <<-X
		[group:shop]
		programs=migrate,db
		[program:migrate]
		command=$d/bin$n/true
		autostart=false
		autorestart=false
		startsecs=0
		startretries=0
		[program:db]
		command=sh -c 'exec $d/bin$n/sleep 1000'
		autostart=false
		ready_check=test -e $d/bin$n/sleep
		startretries=0
		[program:web]
		command=$d/bin$n/sleep 1000
		replicas=2
		startsecs=0
		startretries=0
		[program:agent]
		command=sh -c 'exec $d/bin$n/sleep 1000'
		autostart=false
		ready_check=test -e $d/bin$n/sleep
		startretries=0
		[group:cron]
		programs=backup,report
		[program:backup]
		command=false
		schedule=@every 100d
		[program:report]
		command=true
		schedule=@every 100d
		replicas=1
	X
done
ln -s "$(type -P sleep)" "$(type -P true)" "$d/bin2"
# fires PATTERN: succeeds if the alerts match that fire when the present state has lasted for half an hour.
fires() {
	local n
	for n in 1 2; do scrape "$n" --noproxy '*' "http://127.0.0.1:$((port + n))/metrics"; done
	alerts=$(firing 30)
	[[ $alerts =~ ^($1)$ ]]
}
is_fatal_on_n1() { grep -qx "supvisors_process_state{group=\"shop\",name=\"$1\"} 200" "$d/scrapes/n1"; }
runs_on_n2() { at 2 status shop:db | grep -q RUNNING; }

cluster
soon runs_on_n2 || untried "db does not run on n2: $(at 1 sstatus)"
soon fires '' || wrong "after the failover, these alerts fire: $alerts"
is_fatal_on_n1 migrate || untried "migrate has not failed on n1"
is_fatal_on_n1 db || untried "db has not failed on n1"
ends_with 0 '' at 2 stop shop:db
soon fires '' || wrong "after db was stopped on n2, these alerts fire: $alerts"

at 1 start cron:backup >/dev/null
soon fires '(Problem )?ScheduledRunFailed' || wrong "after backup has failed, these alerts fire: $alerts"
ends_with 0 '' at 2 start agent
at 1 start agent >/dev/null
soon fires '.*ProcessFatal.*' || wrong "agent is FATAL on n1, and only these alerts fire: $alerts"
ln -s "$(type -P sleep)" "$d/bin1"
ends_with 0 '' at 1 start agent
soon fires '(Problem )?ScheduledRunFailed' || wrong "after the repair of agent, these alerts fire: $alerts"
rm "$d"/bin?/sleep
at 2 start shop:db >/dev/null
soon fires '.*ProcessFatal.*' || wrong "db is FATAL on all nodes, and only these alerts fire: $alerts"
right "the rules excuse only what the cluster has run elsewhere"
