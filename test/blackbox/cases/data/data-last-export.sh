#!/bin/bash
# Only a save that the client has stored counts as an export. Its time moves with the data and survives a power cut.
# Without the data node or its records, the last export is unknown. So is the result of a move whose source loses power.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'shared=data/,uploads/\nsticky=true'
store v1 '' '[program:slow]' command=./bin/slow stopwaitsecs=60
script v1/bin/slow "trap 'while [ -e $d/hold ]; do sleep 1; done; exit' TERM; while :; do sleep 1; done"
launch v1
from=$(place)
to=$(other "$from")
export_is() { [ "$(sv "$from" data shop -o json | jq -r '.[0].export_state')" = "$1" ]; }

must 1 sv "$to" data save shop /dev/full
ends_with 0 'never exported' sv "$to" data shop
must 0 sv "$to" data save shop "$d/shop.tar.gz"
ends_with 0 'last exported [0-9]+ (s|min) ago' sv "$to" data shop
must 0 sv "$to" data move shop "n$to"
now "the move has lost the export" export_is exported
touch hold # The move has to wait for the shop to stop.
behind sv "$from" data move shop "n$from"
await "the move does not begin" gives 'moving.*' sv "$from" data shop
blackout "$to"
joined 4
rm hold
await "the export of a lost node is not unknown" export_is unknown
back "$to"
await "the power cut has lost the export" export_is exported
blackout "$to"
records=$(jq 'del(.apps.shop)' "$d/$to/d.state/data.json")
find "$d/$to" \( -name .supvisors-data -o -name '*data.json*' \) -delete
echo "$records" >"$d/$to/d.state/data.json"
back "$to"
must 0 sv "$from" data restore shop --empty --yes
ends_with 0 'last export unknown' sv "$from" data shop
right "data shows the last complete export"
