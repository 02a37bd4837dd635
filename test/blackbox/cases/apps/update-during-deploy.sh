#!/bin/bash
# While an app is being deployed, a script makes the calls of Supervisor's own "supervisorctl update". No file has changed,
# so the script should find nothing to do. The deploy should succeed, and all replicas should run.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
manifest() { printf '%s\n' '[app:shop]' '[program:web]' "command=./bin/web $1" replicas=3 ready_check=log:ready; }
manifest '' | app v1
manifest gate | app v2
update() {
	python3 - "$((port + 1))" <<-'X'
		import sys, xmlrpc.client
		s = xmlrpc.client.ServerProxy(f'http://ops:case-password@127.0.0.1:{sys.argv[1]}').supervisor
		added, changed, removed = s.reloadConfig()[0]
		print(*added, *changed, *removed)
		for group in changed: s.stopProcessGroup(group); s.removeProcessGroup(group); s.addProcessGroup(group)
	X
}
bare
must 0 ship 1 v1
mark
ship 1 v2 >said 2>&1 &
deploy=$!
await "the deploy does not begin" seen begin web
ends_with 0 '^$' update
touch flags/web_{0,1,2}
wait $deploy || wrong "the deploy fails: $(tail -n 1 said)"
now "the new version does not run" runs web 3 v2
right "the update finds no change, and three new replicas run"
