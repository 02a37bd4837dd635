#!/bin/bash
# A replica is flapping. doctor, apps and why name the same problem, and the app is degraded although all replicas run.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web replicas=2 'ready_check=log:^ready' | app v1
replaced() { [ "$(pid_of web_1)" != "$old" ] && runs web 2 && honest 1; }
names_problem() { sv 1 "$@" | grep -q 'error (flapping).*shop:web'; }
leads_with_problem() { sv 1 why "$1" | head -n 1 | grep -q '^error (flapping)'; }
bare
must 0 ship 1 v1
for _ in 1 2 3; do
	old=$(pid_of web_1)
	kill -9 "$old"
	await "the replica is not restarted" replaced
done
await "doctor does not report the crashes" names_problem doctor
await "apps does not report the crashes" names_problem apps
await "why does not report the crashes of the replica" names_problem why shop:web_1
await "why does not begin with the problem of the program" leads_with_problem shop:web
await "why does not begin with the problem of the app" leads_with_problem shop
must 1 sv 1 apps
right "apps and why agree with doctor"
