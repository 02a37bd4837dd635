#!/bin/bash
# The very first version has a worker that runs and a web that never gets ready. Nothing is left running, and the mended version works.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
version() { app "$1" <<X
[app:shop]
[program:worker]
command=./bin/web
replicas=3
priority=1
[program:tick]
command=./bin/web job
schedule=* * * * * *
[program:web]
command=./bin/web listen=%(port)d $2
replicas=2
port=$((port + 10))
ready_check=http://127.0.0.1:%(port)d/
ready_timeout=$3
startretries=0
X
}
version v1 sick 4
version v2 '' 60
bare
must 1 ship 1 v1
now "the version was not tried: $(tail -n 1 <<<"$said")" seen begin web
now "the failed first version has left something running" named '' ''
quiet 4 "the failed first version starts again"
! seen job || wrong "the job of the failed first version goes on"
must '1|2' sv 2 rollback shop
off 1 2 3
form
sleep 3
! seen 'begin|job' || wrong "the failed first version starts after a restart of the nodes"
must 0 ship 2 v2
now "the mended version does not run" eval 'runs web 2 v2 && runs worker 3 v2'
await "its job does not run" seen job tick
once '(web|worker)'
right "a failed first version leaves nothing, and the next one works"
