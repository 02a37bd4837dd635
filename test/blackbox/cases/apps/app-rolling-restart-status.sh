#!/bin/bash
# A wrong secret made the replicas FATAL. A rolling restart fails until it is corrected, and then starts them.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/start replicas=2 'ready_check=log:^ready' startretries=0 retry_fatal=0 | app v1
script v1/bin/start "[ ! -e $d/flags/wrong ] || exit 3; exec ./bin/web"
bare
must 0 ship 1 v1
touch flags/wrong
pid_of web | xargs kill -9
soon "$PATIENCE" told 1 'all(r["state"] == "FATAL" for r in web["replicas"])' || untried "the replicas are not FATAL"
must '1|7' sv 1 restart --rolling shop:web
rm flags/wrong
must 0 sv 1 restart --rolling shop:web
now "restart --rolling ends with 0, but not both replicas run" runs web 2
right "the status of restart --rolling says whether the replicas run"
