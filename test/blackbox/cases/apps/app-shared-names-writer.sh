#!/bin/bash
# An app runs on three nodes, and has written data on the last. Without sticky=false, the refusal must recommend that node.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
app v1 <<X
[app:shop]
shared=db
sticky=false
[program:web]
command=./bin/web
replicas=3
X
echo seed >v1/db
bare
must 0 ship 1 v1
sed -i /^sticky=/d v1/supvisors.conf
advises() {
	said=$(sv 1 deploy v1 --plan 2>&1)
	grep -q "error.*$1" <<<"$said" || wrong "the plan does not say '$1': $said"
}
must 0 sv 1 run shop --nodes n3 -- sh -c 'echo rows >>db' </dev/null
advises 'with nodes=n3 '
must 0 sv 1 run shop --nodes n2 -- sh -c 'echo rows >other' </dev/null
sed -i 's/^shared=.*/shared=db,other/' v1/supvisors.conf
advises 'one of n2, n3 whose'
right "the refusals name the nodes with data"
