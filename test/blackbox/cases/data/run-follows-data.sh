#!/bin/bash
# A command of a sticky app runs on its data node, whichever node is asked. A snapshot pauses it, and a move ends it.
# It is refused on another node, and while the data node is lost.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2 said=''
gates
form
own=$'shared=data/,uploads/\nsticky=true'
store v1
launch v1
from=$(place)
to=$(other "$from")
expect "the node of a command" "n$from" sv "$to" run shop -- printenv CASE_NODE </dev/null
must 125 sv "$from" run shop --nodes "n$to" -- true </dev/null
[[ $said == *"data is on n$from"* ]] || wrong "the refusal does not name the data node: $said"

behind sv "$to" run shop -- ./bin/web write=console </dev/null
await "the command does not write" test -s "$d/own-writes"
acknowledged >keys
must 0 sv "$to" data save shop "$d/shop.tar.gz"
unpacked shop.tar.gz keys || wrong "the archive: $lack"
must 0 sv "$to" data move shop "n$to"
await "the move does not end the command" dead "$job"
intact "after the move"
once

blackout "$to"
await "visitors do not get 503" gives ' 503' ask "$from" / -m 2
must 125 sv "$from" run shop -- true </dev/null
[[ $said == *"data node n$to"* ]] || wrong "the refusal does not name the lost node: $said"
right "commands run only where the data is live"
