#!/bin/bash
# The shop's only node is off when a deploy admits the others. The deploy says that data may stay there, and doctor names the database after the node's return.
# Then rebalance refuses to move a replica away from the new database.
# weight: 3
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=2
gates
form
own=nodes=n2
store v1 db=shop.db
launch v1
buy 2 first-1
blackout 2
own=''
store v2 db=shop.db replicas=2
deployed() { said=$(ship 1 v2 2>&1); }
await "the deploy without n2 fails" deployed
grep -q 'n2: the app may have written data there' <<<"$said" || wrong "the deploy does not warn of the data on n2: $said"
back 2
await "doctor does not name the database on n2" doctor_names 1 'releases/1/shop.db, which the app shop has written but no longer uses'
rebalance_is_refused() { sv 1 rebalance 2>&1 | grep -q 'releases/2/shop.db.*data move'; }
await "rebalance does not name the database" rebalance_is_refused
now "rebalance has moved a replica" on web "n1 n1"
right "the deploy warns of the data that it cannot see, and doctor names it later"
