#!/bin/bash
# A deploy directly after an app's first write takes a snapshot. Its migration makes both versions give status 503.
# The deploy fails its site check, and names the snapshot without advising a restore.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=1
shared=$'written_files=refuse\nshared=pages/'
own=$shared version v1 '' max_per_node=1
own="$shared
prepare_once=touch $d/flags/closed" version v2 '' max_per_node=1 ready_timeout=10
sed -i "s|time.monotonic() < warm_at|os.path.exists(D + '/flags/closed')|" "$d"/v[12]/bin/web
gates
form
launch v1
date >"$d/1/d.apps/shop/shared/pages/first.txt"
ends_with 1 'snapshot-[0-9]+-n1.*does not serve.*status 503' sv 1 deploy "$d/v2" --soak 1
[[ $said != *'data restore'* ]] || wrong "the deploy advises a restore: $said"
right "the deploy has taken a snapshot, and names it"
