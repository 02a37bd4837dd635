#!/bin/bash
# With the file that init writes, a version whose front page gives only 500 does not replace a working one, even without
# visitors and without a spare.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
site shop </dev/null
rm "$d/shop/supvisors.conf"
echo "web: ./bin/web \$(cat mode)" >"$d/shop/Procfile"
: >"$d/shop/mode"
must 0 "$SUPERVISORCTL" init "$d/shop" --domain "http://$shop"
! grep -q ready_check "$d/shop/supvisors.conf" || wrong "init writes a check for a program with a domain"
gates
form
launch shop
echo sick >"$d/shop/mode"
printf '%s\n' max_per_node=1 ready_timeout=10 >>"$d/shop/supvisors.conf"
must 1 ship 1 shop
grep -q 'status 500 (previous version: status 200)' <<<"$said" || wrong "the failure lacks the verdict: $said"
expect "the front page after the deploy" ' 200' ask 1 /
right "the old version serves again"
