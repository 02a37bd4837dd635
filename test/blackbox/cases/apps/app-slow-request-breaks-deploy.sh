#!/bin/bash
# A server has a master and a worker, as gunicorn has. The worker is in a long request when a good version is deployed.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for v in v1 v2; do
	app $v <<-X
		[app:shop]
		[program:web]
		command=./bin/master listen=%(port)d linger=100
		port=$((port + 10))
		ready_check=log:^ready
		stopwaitsecs=3
		startretries=0
	X
	script $v/bin/master './bin/web "$@" & worker=$!; trap "kill $worker; wait $worker; exit 0" TERM; wait $worker'
done
bare
must 0 ship 1 v1
ship 1 v2 >out 2>&1 || wrong "the old worker keeps the port, and a good version fails: $(grep -m 1 withdrawn out || tail -n 1 out)"
await "the new version does not run alone" runs web 1 v2
right "the old worker has ended with its master"
