#!/bin/bash
# All web replicas of an app are FATAL. get_application_info and its metric report a major failure, until a user stops them.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
app v1 <<X
[app:shop]
[program:web]
command=sh -c "test ! -e $d/flags/broken && exec ./bin/web"
replicas=2
startretries=0
retry_fatal=0
[program:worker]
command=./bin/web
X
bare
must 0 ship 1 v1
info() { get port+1 /supvisors/application_info/shop; }
flagged() {
	info | grep -q '"major_failure": true' &&
		get port+1 /metrics | grep -q '^supvisors_application_failure{application="shop".*"major"} 1$'
}
unflagged() { info | grep -q '"major_failure": false, "minor_failure": false'; }
soon unflagged || wrong "a healthy app has a failure: $(info)"
touch "$d/flags/broken"
must 0 sv 1 signal KILL shop:web
soon told 1 'all(r["state"] == "FATAL" for r in web["replicas"])' || untried "web is not FATAL"
soon flagged || wrong "web has 0 of 2 replicas, and get_application_info says $(info)"
must 0 sv 1 stop shop:web
soon unflagged || wrong "stopped replicas count as a failure: $(info)"
right "the application has a failure while web should run"
