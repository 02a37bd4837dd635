#!/bin/bash
# init has found an app's SQLite file. When its host loses power, the app does not serve from an empty database on
# another host. The app waits for its host, and apps says so. CONTROL=1: the user adds nodes=.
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
must 0 ship 1 shop
await "web does not run" runs web 1
must 0 sv 1 run shop:web -- sh -c 'echo paid >>notes.sqlite' </dev/null
home=$(node_of web)
off "$home"
soon 15 runs web 1 && wrong "n$home is off, and the app runs on n$(node_of web)"
is_waiting() { sv "$(other "$home")" apps | grep -q "shop waits for its data node n$home, which is lost"; }
await "apps does not say that the app waits for n$home" is_waiting
right "the app waits for the host that has its data"
