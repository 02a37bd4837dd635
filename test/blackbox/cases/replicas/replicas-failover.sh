#!/bin/bash
# The Master's host loses power and comes back. Its replicas start elsewhere, nothing moves back by itself, and rebalance evens them out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=web,db
[program:web]
command=$d/probe delay=0.5
replicas=6
ready_check=log:ready
[program:db]
command=$d/probe
replicas=3
exclusive=true
X
form
await "web_0 to web_5 do not run once each" runs web 6
await "db_0 to db_2 do not run once each" runs db 3
await "apps is not what runs" honest 1
m=$(master)
o=$(other "$m")
others=$(live | grep -v " n$m ")
off "$m"
await "the web replicas of the lost Master do not start elsewhere" runs web 6
await "the exclusive replica of the lost Master does not start elsewhere" runs db 3
now "replicas of the other nodes were restarted" kept "$others"
now "web is not spread over the two nodes that are left" spread web "3 3"
before=$(live)
db=$(live db)
boot "$m"
complete
quiet 4 "something moved by itself when n$m returned"
now "something moved by itself when n$m returned" kept "$before"
must 0 sv "$o" rebalance
now "after rebalance, web is not 2, 2 and 2" spread web "2 2 2"
[ "$(most_down web)" -le 1 ] || wrong "rebalance had $(most_down web) replicas down at once"
now "rebalance has moved an exclusive replica" kept "$db"
await "apps on the node that returned is not what runs" honest "$m"
once
right "the replicas failed over, stayed, and were rebalanced one at a time"
