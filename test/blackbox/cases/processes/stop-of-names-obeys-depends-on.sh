#!/bin/bash
# On a standalone daemon, a user names a database before the worker that depends on it. The worker must stop first.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:db]
command=sh -c 'trap "echo db >>$d/order; exit" TERM; echo ready; while :; do sleep 0.05; done'
ready_check=log:ready
[program:worker]
command=sh -c 'trap "sleep 0.2; echo worker >>$d/order; exit" TERM; echo ready; while :; do sleep 0.05; done'
ready_check=log:ready
depends_on=db
X
up
reach worker RUNNING
ends_with 0 'worker: started' ctl restart db worker
ends_with 0 'db: stopped' ctl stop db worker
[ "$(xargs <"$d/order")" = 'worker db worker db' ] || wrong "the programs have stopped in the order $(xargs <"$d/order")"
right "the worker stops before the database"
