#!/bin/bash
# A machine is replaced after the last deploy. The other node has the release before, with its archive. deploy --back must work.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31760 nodes=2
for n in $(seq $nodes); do
	node "$n" <<X
[release:shop]
path=%(here)s/srv
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
	mkdir "$d/$n/srv"
done
cluster
release v1
release v2
at 1 deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
at 1 deploy shop "$d/v2" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
at 2 shutdown >/dev/null
wait "$node2"
[ "$CONTROL" ] || rm -rf "$d/2/d.state" "$d"/2/srv/*
start 2
soon eval 'settled && at 2 status shop:web | grep -q RUNNING' || untried "n2 does not catch up"
at 1 deploy shop --back >"$d/o"
status=$?
[ $status = 0 ] && [ "$(cat "$d"/?/srv/current/version | sort -u)" = v1 ] && right "all nodes are back"
wrong "--back ended with $status: $(tail -n 1 "$d/o")"
