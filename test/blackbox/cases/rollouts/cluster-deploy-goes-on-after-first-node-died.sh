#!/bin/bash
# A release dies on the first node shortly after its soak, while the second node soaks. The roll-out should not end as a success:
# it should not take the release to the last healthy node. CONTROL=1 lets the release die within the soak.
. "$(dirname "$0")/../lib.bash"
port=33500 nodes=3
for i in 1 2 3; do
	mkdir -p "$d/srv$i"
	node $i <<X
[release:shop]
path=$d/srv$i
user=$(id -un)
programs=web
[program:web]
command=$d/srv$i/current/web $i
autorestart=false
startsecs=0
startretries=0
X
done
mkdir "$d/v1" "$d/v2"
printf '#!/bin/sh\nexec sleep 1000\n' >"$d/v1/web"
# On n1 it dies as soon as n2 has started the new release.
printf '#!/bin/sh\ntouch %s/new$1\n[ $1 = 1 ] || exec sleep 1000\nuntil [ -e %s/new%s ]; do sleep 0.1; done\necho out of connections; exit 1\n' "$d" "$d" $((CONTROL ? 1 : 2)) >"$d/v2/web"
chmod +x "$d"/v?/web
cluster
at 1 deploy shop "$d/v1" --soak 0 >"$d/first" || untried "$(tail -n 1 "$d/first")"
at 1 deploy shop "$d/v2" --soak 5 >"$d/second"
status=$?
[ $status != 0 ] && [ ! -e "$d/new3" ] && right "the roll-out ends before the last node, with status $status"
wrong "web is $(at 1 status web | awk '{print $2}') on n1 since n2 began, but n3 got the release; status $status: $(tail -n 1 "$d/second")"
