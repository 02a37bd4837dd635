#!/bin/bash
# init has found an app's SQLite file. When its host loses power, the app does not serve from an empty database on another host.
# A deploy that refuses until the user chooses a host is right too. CONTROL=1: the user adds nodes=.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
mkdir -p shop/bin
probe shop/bin/web v1
echo 'web: ./bin/web listen=$PORT' >shop/Procfile
echo 'DB = "notes.sqlite"' >shop/settings.py
must 0 "$SUPERVISORCTL" init shop
[ -z "$CONTROL" ] || sed -i '1a nodes=n2' shop/supvisors.conf
bare
must '0|1|2' ship 1 shop
[ -n "$(pid_of web)" ] || {
	grep -q 'nodes' <<<"$said" && right "deploy asks where the data shall live"
	untried "$(tail -n 1 <<<"$said")"
}
must 0 sv 1 run shop:web -- sh -c 'echo paid >>notes.sqlite' </dev/null
home=$(node_of web)
off "$home"
soon 15 runs web 1 || right "the app waits for the host that has its data"
grep -qs paid "$(fact "$(pid_of web)" cwd)/notes.sqlite" ||
	wrong "n$home is off, and the app runs on n$(node_of web) without its data; apps says '$(sv "$(other "$home")" apps 2>&1 | head -n 1)'"
right "the app has its data"
