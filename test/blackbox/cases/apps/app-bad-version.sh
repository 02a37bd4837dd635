#!/bin/bash
# A version works on two nodes and fails on the last. All return to the version before, with its configuration and its counts, scale included.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
version() { app "$1" <<X
[app:shop]
environment=MODE="$1"
[program:web]
command=./bin/web listen=%(port)d $3
replicas=$2
port=$((port + 10))
ready_check=http://127.0.0.1:%(port)d/
startretries=0
[program:$4]
command=./bin/web
X
}
version v1 3 '' mailer
version v2 6 fail_on=n3 queue
version v3 3 '' mailer
bare
must 0 ship 1 v1
must 0 sv 1 scale shop:web=4
places=$(field 1,2 web)
must 1 ship 2 v2
back() { runs web 4 v1 && all_have web MODE v1 && runs mailer 1 v1 && runs queue 0; }
now "deploy ended with 1, but v1 does not run as before" back
[ "$(field 1,2 web)" = "$places" ] || wrong "the replicas have moved: $(field 1,2 web), before $places"
quiet 4 "after the way back, something starts or stops"
now "apps does not say ok, version 1, 4 of 4" told 3 'shop["state"] == "ok" and shop["version"] == 1 and web["desired"] == 4 and "queue" not in globals()'
must 0 ship 3 v3
now "the next good version does not run with the count of scale" runs web 4 v3
must 0 sv 1 rollback shop
now "rollback does not skip the version that failed" back
once
right "a version that fails on the last node leaves no trace"
