#!/bin/bash
# A user stops one replica and scales another program. Then the Master is lost, and then all hosts lose power. Both wishes hold.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=web,worker
[program:web]
command=$d/probe
replicas=3
[program:worker]
command=$d/probe
replicas=1
X
form
await "web_0 to web_2 do not run once each" runs web 3
await "apps is not what runs" honest 1
m=$(master)
o=$(other "$m")
stopped=$(live web | awk -v n="n$m" '$2 == n {print $1; exit}')
rest=$(field 1 web | sed "s/$stopped//" | xargs)
must 0 sv "$m" stop "shop:$stopped"
must 0 sv "$m" scale shop:worker=4
wished() { named web "$rest" && runs worker 4; }
now "stop and scale have not had their effect" wished
mark
off "$m"
await "after the loss of the Master, the wishes do not hold" wished
await "after the loss of the Master, apps does not say ok with 2 and 4" told "$o" 'shop["state"] == "ok" and web["desired"] == 2 and worker["desired"] == 4'
off "$o" "$(other "$m" "$o")"
form
await "after a restart of all nodes, the wishes do not hold" wished
sleep 3
! seen begin "$stopped" || wrong "$stopped was started although a user had stopped it"
await "apps does not end with 0" sv "$o" apps
must 0 sv "$o" start "shop:$stopped"
await "start does not bring $stopped back" runs web 3
once
right "a stop and a scale survive the loss of the Master and a power cut"
