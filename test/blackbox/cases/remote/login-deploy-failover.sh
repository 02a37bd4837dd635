#!/bin/bash
# A pipeline deploys with SUPVISORS_LOGIN. Its node hangs during the roll-out, and the pipeline still sees the result.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
app v1 <<X
[app:shop]
[program:web]
command=./bin/web each
replicas=all
X
bare
must 0 sock 3 token create ci --role admin --login
export SUPVISORS_LOGIN=$said
pipeline() { timeout -k 2 75 "$SUPERVISORCTL" "$@"; }
{ soon seen begin && kill -STOP "$(daemon 3)"; } &
must 0 pipeline deploy "$d/v1" --soak 2
off 3
now "the app does not run on the other nodes" on web "n1 n2"
must 7 pipeline run shop:web -- sh -c 'exit 7'
must 0 pipeline restart shop:web
must 0 pipeline signal CONT shop:web
must 0 pipeline status shop:web
right "deploy, run and restart continue at another node"
