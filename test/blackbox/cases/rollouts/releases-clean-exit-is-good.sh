#!/bin/bash
# The server of the new release ends with status 0 in the soak, as one does that forks or logs an error and returns. It was RUNNING before, so the node is not good.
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
X
up
release v1
release v2 "sleep 2; exit ${CONTROL:-0}"
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
ctl deploy shop "$d/v2" --soak 30 >"$d/o"
status=$?
[ $status != 0 ] && soon is shop:web RUNNING && right "the release was withdrawn, and web runs"
wrong "deploy ended with $status, and web is $(state shop:web): $(tail -n 1 "$d/o")"
