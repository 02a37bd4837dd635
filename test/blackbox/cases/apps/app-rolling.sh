#!/bin/bash
# A deploy and a rollback take one replica down at a time, also where a node has two. Replicas stay on their nodes, a stopped one stays stopped,
# and a proxy with restart_on_deploy=false runs on until its section changes.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
version() { app "$1" <<X
[app:shop]
[program:web]
command=./bin/web listen=%(port)d delay=0.5
replicas=6
port=$((port + 10))
ready_check=http://127.0.0.1:%(port)d/
[program:worker]
command=./bin/web
replicas=2
[program:proxy]
command=./bin/web each say=$2
replicas=all
restart_on_deploy=false
X
}
version v1 same
version v2 same
version v3 changed
bare
must 0 ship 1 v1
now "v1 does not run" eval 'runs web 6 v1 && on proxy "n1 n2 n3"'
must 0 sv 2 stop shop:worker_0
places=$(field 1,2)
proxies=$(live proxy)
rolled() {
	now "$1 ended with 0, but not all of web is $2" runs web 6 "$2"
	[ "$(most_down web)" -le 1 ] || wrong "$1 had $(most_down web) replicas of web down at once"
	[ "$(field 1,3 worker)" = "worker_1 $2" ] && ! seen begin worker_0 || wrong "after $1, the workers are: $(field 1,3 worker); worker_0 was stopped"
	[ "$(field 1,2)" = "$places" ] || wrong "$1 has moved replicas: $(field 1,2)"
}
mark
must 0 ship 2 v2
rolled deploy v2
now "deploy has restarted the proxy" kept "$proxies"
mark
must 0 sv 3 rollback shop
rolled rollback v1
now "rollback has restarted the proxy" kept "$proxies"
mark
must 0 ship 3 v3
rolled deploy v3
now "the proxy runs on although its section has changed" all_have proxy arg_say changed
must 0 sv 1 start shop:worker_0
await "the stopped worker does not start with the version in use" runs worker 2 v3
once
right "one replica at a time, each on its node; the stopped one and the proxy were left alone"
