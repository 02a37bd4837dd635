#!/bin/bash
# A user has stopped a scheduler and paused a job. "restart APP" must leave both alone, as replicas.md says, also if the
# application has a step.
. "$(dirname "$0")/../lib.bash"
port=44170 nodes=1
mkdir "$d/set"
rule() { echo "<root><application name=\"$1\"><start_sequence>1</start_sequence><programs><program name=\"$2\"><start_sequence>1</start_sequence>
	<wait_exit>true</wait_exit><step_scope>CLUSTER</step_scope><required>true</required></program></programs></application></root>" >"$d/set/rules.xml"; }
node 1 </dev/null
sed -i "/^\[supervisord\]/a fleet=true" "$d/1/s.conf"
first() {
	cluster
	at 1 apply --yes --soak 1 "$d/set" >"$d/said" || untried "$(tail -n 1 "$d/said")"
}
rule pipe migrate
cat >"$d/set/pipe.conf" <<E
[group:pipe]
programs=migrate,worker,scheduler,purge
[program:worker]
command=sleep 1000
replicas=2
[program:scheduler]
command=sh -c "echo scheduler >>$d/ran; exec sleep 1000"
replicas=1
[program:purge]
command=sh -c "echo purge >>$d/ran"
schedule=*/2 * * * * *
replicas=all
E
printf '[program:migrate]\ncommand=sleep 1\nautostart=false\nautorestart=false\nstartsecs=0\n' >>"$d/set/pipe.conf"
first
sleep 2
at 1 stop pipe:scheduler pipe:purge >/dev/null
sleep 1
: >"$d/ran"
at 1 restart pipe >"$d/said"
status=$?
sleep 5
[ -s "$d/ran" ] && wrong "restart ends with $status, and these stopped programs have run: $(sort -u "$d/ran" | xargs)"
grep -q "worker_1: started" "$d/said" || wrong "the workers were not restarted: $(xargs <"$d/said")"
right "the stopped scheduler and the paused job stay stopped"
