#!/bin/bash
# The data node returns without its data, and with a state from before the shop was undeployed. No alert names the shop.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates "[notify:default]
gather=0
command=sh -c 'cat >>$d/flags/alerts'"
form
own=$'shared=data/,uploads/\nsticky=true'
store v1
launch v1
home=$(place)
database=$(realpath "$(seat db)")
await "the state cannot be copied" cp -aT "$d/$home/d.state" "$d/backup"
must 0 sv 1 undeploy shop --yes
blackout "$home"
rm -r "${database%/shared/data/shop.db}" "$d/$home/d.state"
mv "$d/backup" "$d/$home/d.state"
back "$home"
await "the cluster is not whole" whole
! soon 8 grep -qs 'waits for its data node' "$d/flags/alerts" || wrong "$(cat "$d/flags/alerts")"
right "no alert names the undeployed shop"
