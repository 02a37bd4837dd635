#!/bin/bash
# The new release never passes its alive_check. All times have their defaults. deploy must not call it good.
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
alive_check=/bin/test -e %(here)s/srv/current/healthy
X
up
release v1
touch "$d/v1/healthy"
release v2 "${CONTROL:+exit 1}"
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
failure='shop:web is RUNNING, but it was not alive'
[ -z "$CONTROL" ] || failure='shop:web .*exit status 1'
ends_with 1 "$failure.*release 2 of shop is withdrawn; release 1 of shop is in use" ctl deploy shop "$d/v2"
right "the release is withdrawn"
