#!/bin/bash
# web is FATAL, and a fix is deployed that fails too. deploy must fail and name the process.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
conf <<X
[release:shop]
path=%(here)s/srv
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
startretries=0
X
up
release v1 "[ -e $d/broken ] && exit 1; exec sleep 1000"
release v2 "exit 1"
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
[ "$CONTROL" ] || {
	touch "$d/broken"
	ctl restart shop:web >/dev/null
	reach shop:web FATAL
}
# The process passes through BACKOFF on its way to FATAL, and deploy reports the state that it sees first.
failure='shop:web is (BACKOFF|FATAL)'
result="release 2 of shop is in use, but some processes that should run do not:.*$failure"
[ -z "$CONTROL" ] || result="$failure.*release 2 of shop is withdrawn"
ends_with 1 "$result" ctl deploy shop "$d/v2" --soak 3
right "deploy fails and names the process"
