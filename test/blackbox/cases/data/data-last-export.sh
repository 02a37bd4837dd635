#!/bin/bash
# Only a save that the client has stored counts as an export. Its time moves with the data and survives a power cut.
# Without the data node, the last export is unknown.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'shared=data/,uploads/\nsticky=true'
store v1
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
blackout "$to"
await "the export of a lost node is not unknown" export_is unknown
back "$to"
await "the power cut has lost the export" export_is exported
right "data shows the last complete export"
