#!/bin/bash
# A worker limits its own lifetime. A deploy fails if the new worker crashes. It passes if the worker exits as the old one
# did, even right after the rollback.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
worker() { app "$1" < <(printf '%s\n' '[app:shop]' '[program:worker]' "command=sh -c 'echo $1 >>$d/runs; sleep 3; exit $2'"); }
has_recycled() { [ "$(grep -c "$1" "$d/runs")" -ge 2 ]; }
install -m 666 /dev/null "$d/runs"
worker v1 0
worker v2 1
worker v3 0
member 1 </dev/null
form
must 0 ship 1 v1 --soak 0
await "the first version is not restarted" has_recycled v1
ends_with 1 'exit status 1' ship 1 v2 --soak 5
must 0 ship 1 v3 --soak 5
right "only the crash has failed a deploy"
