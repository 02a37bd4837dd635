#!/bin/bash
# A program with the rule QUORUM runs on n2, and a set gives it exclusive=true instead. The two forms must never run at
# once, also in a failed roll-out and in apply --back. That also holds if --first names another node.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../successors.bash"
bare
change_to quorum ledger n2
fail_to_change replica ledger
define replica ledger
must 0 sv 1 apply --yes --soak 1 --parallel 3 "$d/set"
takes_over replica/ledger
must 0 sv 2 apply --yes --soak 1 --back
takes_over quorum/ledger
define replica ledger n1
must 0 sv 1 apply --yes --soak 1 --first n1 "$d/set"
takes_over replica/ledger
right "each form has stopped before the other began"
