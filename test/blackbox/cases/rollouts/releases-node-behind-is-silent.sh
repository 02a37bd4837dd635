#!/bin/bash
# n2 returns, and its prepare fails once, as when the network is not up yet. It serves the old release. It must try
# again by itself.
# With CONTROL=1 the trigger is left out.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31810 nodes=2
for n in $(seq $nodes); do
	node "$n" <<X
[release:shop]
path=%(here)s/srv
prepare=test ! -e %(here)s/offline
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
	mkdir "$d/$n/srv"
done
for n in 1 2; do sed -i 's/^synchro_options=.*/synchro_options=CORE\ncore_identifiers=n1/' "$d/$n/s.conf"; done
cluster
away() { soon at 1 deploy shop "$d/$1" --soak 0 --without-missing || untried "$1 cannot be deployed"; }
release v1
release v2
at 1 deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
at 2 shutdown >/dev/null
wait "$node2"
away v2
[ "$CONTROL" ] || touch "$d/2/offline"
start 2
soon eval 'settled && at 2 status shop:web | grep -q RUNNING'
rm -f "$d/2/offline"
soon grep -q v2 "$d/2/srv/current/version" || wrong "n2 stays on release 1, and doctor says: $(at 1 doctor | head -n 1)"
right "n2 has caught up"
