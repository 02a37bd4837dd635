#!/bin/bash
# The shop does not start on the target of a move, and moves back with the rows that it has written there.
# In a second move, the target loses power just as the shop begins there.
# weight: 4
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=3
gates
form
own=$'shared=data/,uploads/\nsticky=true'
store v1 farewell request_timeout=40 startretries=1
launch v1
from=$(place)
to=$(other "$from")
soon gives ' 200' ask "$to" /
touch "flags/bad-n$to"
orders "$to"
must 1 sv "$to" data move shop "n$to"
grep -q "moved back to n$from" <<<"$said" || wrong "the move does not say that it was undone: $said"
now "the shop is not back on n$from" on web "n$from"
clean "during the move and the move back"
calm
grep -q bad- own-writes || wrong "the shop was never started on n$to"
intact "after the move back"
once
! doctor_names "$to" 'set aside' || wrong "doctor names data whose writes have all moved"
rm "flags/bad-n$to"
cut_move target begin
right "the shop has moved back with all rows, and a target without power lost none"
