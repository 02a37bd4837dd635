#!/bin/bash
# A set renames an exclusive program that has no group. The two names must never run at once, also in a failed roll-out
# and in apply --back.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../successors.bash"
bare
change_to replica ledger n2
fail_to_change replica books n1
change_to replica books n1
must 0 sv 2 apply --yes --soak 1 --back
takes_over replica/ledger
right "each name has stopped before the other began"
