#!/bin/bash
# An app with one replica keeps its database in shared. The migration and the console must find that database, and deploy must warn.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
app v1 <<X
[app:shop]
shared=data/
prepare_once=touch data/migrated
[program:web]
command=./bin/web
X
bare
said=$(ship 2 v1 2>&1)
status=$?
grep -q 'warning.*shared.*nodes=' <<<"$said" || wrong "the deploy does not warn: $said"
[ $status = 0 ] || wrong "the deploy fails: $(tail -n 1 <<<"$said")"
await "web does not run" runs web 1
data=$(fact "$(pid_of web)" cwd)/data
[ -e "$data/migrated" ] || wrong "web runs on n$(node_of web), the migration has changed the data of another node, and the deploy ends with 0 without a warning"
touch "$data/live"
must 0 sv 2 run shop:web -- ls data/live </dev/null
sed -i "/^shared=/a nodes=n$(node_of web)" v1/supvisors.conf
must 3 sv 2 deploy v1 --plan
! grep -q 'warning.*nodes=' <<<"$said" || wrong "an app on one node gets a warning: $said"
sed -i "s/^nodes=.*/nodes=n$(other "$(node_of web)")/" v1/supvisors.conf
must 3 sv 2 deploy v1 --plan
grep -q 'stays behind.*nodes=' <<<"$said" || wrong "an app that leaves its data gets no warning: $said"
right "the replica, the migration and the console use the same data"
