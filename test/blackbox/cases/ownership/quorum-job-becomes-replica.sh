#!/bin/bash
# Sets turn a service with the rule QUORUM into a job with replicas=1, and a job with that rule into an exclusive service.
# No two of them may run at once.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../successors.bash"
bare
change_to quorum ledger n3
change_to job billing
change_to quorum books n1
rm "$d"/set/*
echo '[program:other]
command=sleep 1000' >"$d/set/other.conf"
must 0 sv 1 apply --yes --soak 1 "$d/set"
change_to quorum-job invoices
change_to replica ledger
right "each program has stopped before its successor began"
