#!/bin/bash
# The shop and a blog use the same state directory on n1. When the shop is restored on n2, n1 sets the shop's former data
# aside, but the blog keeps its files.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'shared=data/,uploads/\nsticky=true' store v1 '' state_directory=common
launch v1
must 0 sv 1 data move shop n1
buy 1 kept-0
common=$(seat STATE_DIRECTORY)
date >"$common/session"
must 0 sv 1 data save shop "$d/shop.tgz"
app blog < <(printf '%s\n' '[app:blog]' nodes=n1 '[program:editor]' 'command=sleep 1000' startsecs=0 state_directory=common)
launch blog
must 0 touch "$common/draft"

ends_with 0 'former data of shop on n1 is set aside' sv 1 data restore shop "$d/shop.tgz" --nodes n2 --yes
aside=$(advised_state)
intact "after the restore on n2"
now "the restore has removed the blog's file" test -e "$common/draft"
ends_with 0 'does not cover state/common' sv 1 data restore shop --from "$aside" --yes
intact "after the restore was undone"
now "undoing the restore has emptied the shop's state directory" test -s "$(seat STATE_DIRECTORY)/session"
right "the blog's files stay on n1 when the shop is restored on n2"
