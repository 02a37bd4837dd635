#!/bin/bash
# A soak waits for the requests that are open at its end, and their failures start a second look.
# The version is withdrawn when they come again.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
domain="http://$shop, http://new.example.test" version v2 '' request_timeout=200
sed -i "s/if page == 'hold': wait(key)/&; return self.answer(500)/" "$d/v2/bin/web"
gates
form
launch v1
hold 1 old # This request keeps web_0 from restarting, so only the spare serves the new name.
behind sv 1 deploy "$d/v2" --soak 1
host=new.example.test
await "the spare does not serve" gives 'web_1 v2 .* 200' ask 1 /
for i in 1 2 3 4 5; do hold 1 "late$i"; done
release old ' 200'
await "deploy does not say that it waits" grep -q 'waiting for shop:web to answer the open requests' "$d/behind"
touch "$d"/flags/late{1..5}
await "the failures start no second look" grep -q 'waiting for a second look at shop:web' "$d/behind"
while sleep 0.2; do ask 1 '/hold/late[1-5]'; done >/dev/null &
joined 1
grep -qE '[0-9]+ of [0-9]+ requests failed.*second look.*GET /hold/\.\.\.: status 500' <<<"$said" || wrong "the failure does not count the requests: $said"
await "the old version is not back" runs web 1 v1
right "repeated failures after the soak withdrew the version"
