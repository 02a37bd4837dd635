#!/bin/bash
# An app with one replica keeps its database in shared. The migration and the console must find that database.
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
must 0 ship 2 v1
await "web does not run" runs web 1
data=$(fact "$(pid_of web)" cwd)/data
[ -e "$data/migrated" ] || wrong "web runs on n$(node_of web), and the migration has changed the data of another node"
touch "$data/live"
must 0 sv 2 run shop:web -- ls data/live </dev/null
sed -i "/^shared=/a nodes=n$(node_of web)" v1/supvisors.conf
must 3 sv 2 deploy v1 --plan
! grep -q 'warning.*nodes=' <<<"$said" || wrong "an app on one node gets a warning: $said"
sed -i "s/^nodes=.*/nodes=n$(other "$(node_of web)")/" v1/supvisors.conf
must '1|2' sv 2 deploy v1 --plan
grep -q 'nodes excludes.*data move' <<<"$said" || wrong "the app may leave its data: $said"
right "the replica, the migration and the console use the same data"
