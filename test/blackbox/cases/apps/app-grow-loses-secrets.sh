#!/bin/bash
# A standalone daemon with an app grows into a cluster of two. Both hosts have a program with replicas=all in their own file.
# The app must keep its secret and its count.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
own=$'[program:shipper]\ncommand=sleep 600\nreplicas=all'
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web replicas=1 | app v1
nodes=1
member 2 <<<"$own"
boot 2
await 60 "n2 does not start" sv 2 pid
must 0 sock 2 secret set shop DB_PASSWORD < <(printf tiger)
must 0 ship 2 v1
must 0 sv 2 scale shop:web=3
kill "$(daemon 2)"
wait "$(daemon 2)"
nodes=2
members <<<"$own"
form
await 60 "the count of 3 is lost" runs web 3
await 60 "the replicas lack their secret" all_have web DB_PASSWORD tiger
right "the app keeps its secret and its count"
