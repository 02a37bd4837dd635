#!/bin/bash
# Visitors are served well during the build. Then prepare_once turns maintenance mode on, and the after command turns it off.
# The deploy only warns, although every request to the new version gets 503.
# needs: root curl ip ss unshare
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1 '' max_per_node=1
own="prepare=./bin/build
prepare_once=touch $d/flags/closed
after=rm $d/flags/closed" version v2 '' max_per_node=1
script "$d/v2/bin/build" "touch $d/flags/building; until [ -e $d/flags/built ]; do sleep 0.1; done"
sed -i "s|time.monotonic() < warm_at|os.path.exists(D + '/flags/closed')|" "$d"/v[12]/bin/web
gates
form
launch v1
traffic 1
behind sv 1 deploy "$d/v2" --soak 2
await "the build does not begin" test -e "$d/flags/building"
expect "the site during the build" ' 200' ask 1 '/?[1-300]'
touch "$d/flags/built"
joined 0
calm
grep -q 'warning: .*status 503.*maintenance mode' <<<"$said" || wrong "the deploy does not warn: $said"
expect "the site after the deploy" 'v2 n1 200' ask 1 /
right "maintenance mode fails no deploy"
