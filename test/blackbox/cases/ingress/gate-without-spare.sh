#!/bin/bash
# The only replica has no spare, and its successor answers with 500. A rollback returns to the version that served. A restart
# ends with 1, and leaves the successor running. So does its repetition. A bad page blocks no rollback, and --force admits any page.
# needs: root curl ip ss unshare
# weight: 5
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
for code in v1 v2; do version $code '' max_per_node=1 ready_timeout=10; done
gates
form
launch v1
must 0 ship 1 v2
from_now_on sick v1
ends_with 1 'status 500.*rollback --force' sv 1 rollback shop
expect "after the halted rollback" 'v2 n1 200' ask 1 /

from_now_on sick v2
ends_with 1 'gives status 500 \(before: status 200\)' sv 1 restart shop
expect "after the halted restart" 'v2 n1 500' ask 1 /
ends_with 1 'the site does not serve' sv 1 restart shop
must 0 sv 1 rollback shop
expect "after the rollback from a broken version" 'v1 n1 200' ask 1 /

from_now_on sick v1
must 0 sv 1 restart shop --force
expect "after the forced restart" 'v1 n1 500' ask 1 /
right "each status matches the page"
