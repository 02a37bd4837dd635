#!/bin/bash
# A set replaces an exclusive replica by a program with the rule QUORUM, renames that, and returns to a replica. No two of
# them may run at once.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../successors.bash"
bare
change_to replica ledger n2
fail_to_change quorum books n1
change_to quorum books n1
change_to quorum accounts n2
change_to replica ledger n2
right "each program has stopped before its successor began"
