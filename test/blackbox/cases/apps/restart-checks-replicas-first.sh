#!/bin/bash
# A replica that has just hung does not count as serving, so a restart begins with it. The restart shows the answer of the check that it waits for,
# and why names the user's request. A fix can be deployed while all replicas hang.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
for code in v1 v2; do
	printf '%s\n' '[app:shop]' '[program:web]' 'command=./bin/web listen=%(port)d gate' replicas=2 "port=$((port + 10))" \
		'ready_check=http://127.0.0.1:%(port)d/' stopwaitsecs=1 | app $code
done
touch flags/web_0 flags/web_1
bare
must 0 ship 1 v1
serving=$(live web_0)
rm flags/web_1
kill -STOP "$(pid_of web_1)"
sv "$(node_of web_0)" restart shop >restart.out 2>&1 &
restart=$!
await "the restart does not show the last response" grep -q 'web_1 is STARTING.*last response: .*refused' restart.out
now "the restart has stopped the last replica that serves" kept "$serving"
touch flags/web_1
wait $restart || wrong "the restart has failed: $(<restart.out)"
names_request() { sv 1 why shop:web_0 | grep -m 1 STARTING | grep -v scaling | grep -q ops; }
await "why does not name the user of the restart" names_request
kill -STOP "$(pid_of web_0)" "$(pid_of web_1)"
must 0 ship 1 v2
now "the fix does not run" runs web 2 v2
right "the hung replica went first, and the fix was deployed"
