#!/bin/bash
# Replicas wait for a migration step. A set that changes its command must run it once, before the replicas change. A
# rollback and "apply --back" must not run it, and the replicas must start all the same. "restart APP" must restart the
# replicas only after the step has succeeded.
. "$(dirname "$0")/../lib.bash"
port=44130 nodes=2
mkdir "$d/set"
echo '<root><application name="pipe"><start_sequence>1</start_sequence><programs><program name="migrate">
	<start_sequence>1</start_sequence><wait_exit>true</wait_exit><step_scope>CLUSTER</step_scope><required>true</required>
	</program></programs></application></root>' >"$d/set/rules.xml"
version() { # version NUMBER [DEPENDENCY]. The files migrateNUMBER.fails and workerNUMBER.fails break the programs.
	cat >"$d/set/pipe.conf" <<-X
		[group:pipe]
		programs=migrate,worker
		[program:migrate]
		command=sh -c "sleep 0.3; echo migrate$1 >>$d/log; test ! -e $d/migrate$1.fails"
		autorestart=false
		startsecs=0
		[program:worker]
		command=sh -c "echo worker$1 >>$d/log; exec sleep 1000"
		ready_check=test ! -e $d/worker$1.fails
		ready_timeout=2
		startsecs=0
		startretries=0
		replicas=2
		depends_on=$2
	X
}
apply() { at 1 apply --yes --soak 0 "${@:-$d/set}"; }
has_run() { [[ $(xargs <"$d/log") =~ ^$1$ ]]; }
ran() {
	soon has_run "$1" || wrong "the runs are '$(xargs <"$d/log")', not '$1'"
	: >"$d/log"
}
for n in 1 2; do
	node $n </dev/null
	sed -i '/^\[supervisord\]/a fleet=true' "$d/$n/s.conf"
done
cluster
version 1 'migrate(exited)'
apply >/dev/null || untried "the first set fails"
ran 'migrate1 worker1 worker1'

touch "$d/migrate2.fails"
version 2 'migrate(exited)'
ends_with 1 'pipe:migrate does not run' apply
ran migrate2
ends_with 0 started at 2 restart pipe:worker
ran 'worker1 worker1'

touch "$d/worker3.fails"
version 3 'migrate(exited)'
ends_with 1 'pipe:worker' apply
ran 'migrate3 (worker3 )+worker1'

version 4
ends_with 0 'started pipe:migrate' apply
ran 'migrate4 worker4 worker4'
ends_with 0 started at 2 restart pipe
ran 'migrate4 worker4 worker4'
ends_with 0 '' at 2 restart_application CONFIG pipe
ran 'migrate4 worker4 worker4'

touch "$d/migrate4.fails"
ends_with 1 'not restarted' at 2 restart pipe
ends_with 1 'not restarted' at 2 restart_application CONFIG pipe
ran 'migrate4 migrate4'
ends_with 0 'is in use' apply --back
ran 'worker1 worker1'
right "only a set that goes forward runs the changed step, and the replicas follow it"
