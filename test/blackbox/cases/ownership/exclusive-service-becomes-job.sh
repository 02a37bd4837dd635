#!/bin/bash
# Sets turn an exclusive service into a job with replicas=1 of another name, rename the job, and return to a service. No
# two of them may run at once, also in failed roll-outs.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../successors.bash"
bare
change_to replica ledger n2
fail_to_change job billing
change_to job billing
change_to job invoices
fail_to_change replica ledger n1
change_to replica ledger n1
right "each program has stopped before its successor began"
