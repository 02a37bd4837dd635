#!/bin/bash
# A version goes to four nodes with --parallel 3, and then dies on all of them. Nothing serves, so the previous version, which needs 4 s to
# become ready, should not come back one node at a time. CONTROL: the deploy ends well, and the user runs "rollback --parallel 3".
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=4
version() { app "$1" <<X
[app:shop]
[program:web]
command=sh -c 'test ! -e $d/flags/broken-$1 && exec ./bin/web listen=%(port)d delay=$2'
replicas=4
port=$((port + 10))
ready_check=http://127.0.0.1:%(port)d/
X
}
version v1 4
version v2 0
bare
must 0 sv 1 deploy v1 --soak 0
mark
sv 1 deploy v2 --parallel 3 --soak 6 >deploy.out 2>&1 &
client=$!
await "the case could not be tried: v2 does not reach all nodes" seen up web 4
mark
if [ -n "$CONTROL" ]; then
	wait $client
	must 0 sv 1 rollback shop --parallel 3
else
	touch flags/broken-v2
	grep -h ' v2 ' live/* | cut -d' ' -f6 | xargs kill -9
	wait $client && untried "the deploy has succeeded"
fi
await "v1 does not come back" runs web 4 v1
read -r most took < <(events 'begin|up' web | awk '$5 == "v1" {if (!a) a = $1; b = $1; n += $2 == "begin" ? 1 : -1; if (n > m) m = n} END {print m, int(b - a)}')
[ "$most" -ge 2 ] || wrong "all four replicas were dead, and came back one at a time in $took s, in spite of --parallel 3"
right "$most replicas came back at once"
