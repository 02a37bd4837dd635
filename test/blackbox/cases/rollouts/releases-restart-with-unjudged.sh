#!/bin/bash
# web has restart_with=php, and both belong to the release. In the new release web cannot start. It was RUNNING, so deploy must go back.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
release v0
mv "$d/v0" "$d/srv/old"
ln -s old "$d/srv/current"
conf <<X
[release:shop]
path=%(here)s/srv
[group:shop]
programs=php,web
[program:php]
command=sleep 1000
[program:web]
command=%(here)s/srv/current/bin/web
$([ "$CONTROL" ] && echo depends_on=php || echo restart_with=php)
X
up
reach shop:web RUNNING
release v1
release v2 "exit 1"
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
reach shop:web RUNNING
ctl deploy shop "$d/v2" --soak 4 >"$d/o"
status=$?
[ $status != 0 ] && soon is shop:web RUNNING && right "the release was withdrawn, and web runs"
wrong "deploy ended with $status, and web is $(state shop:web): $(tail -n 1 "$d/o")"
