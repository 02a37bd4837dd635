#!/bin/bash
# An upgrade in place comes while prepare_once runs. The migration must be able to end, or at least be asked to.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
conf <<X
[release:shop]
path=%(here)s/srv
prepare_once=./bin/migrate
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
up
release v1
release v2
printf '#!/bin/sh\n' >"$d/v1/bin/migrate"
printf '#!/bin/sh\ntrap "echo asked >>%s; exit 1" TERM INT; echo begin >>%s; sleep 5 & wait; echo end >>%s\n' "$d/steps"{,,} >"$d/v2/bin/migrate"
chmod +x "$d"/v?/bin/migrate
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
ctl deploy shop "$d/v2" --soak 0 >/dev/null &
soon test -e "$d/steps" || untried "the migration does not begin"
[ "$CONTROL" ] || ctl upgrade >/dev/null
soon grep -qE 'end|asked' "$d/steps" && right "the migration could end in order"
wrong "upgrade has killed the migration with SIGKILL"
