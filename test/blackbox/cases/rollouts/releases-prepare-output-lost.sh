#!/bin/bash
# prepare fails, and its last line is not the cause, as with pip, npm and make. The cause must be in the output of deploy, or in a log.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
conf <<X
[release:shop]
path=%(here)s/srv
prepare=./bin/step
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
up
release v1
printf '#!/bin/sh\necho "no package fits $((6 * 7))"\n[ "$CONTROL" ] || printf "\\nnotice: a newer installer exists\\n"\nexit 1\n' >"$d/v1/bin/step"
chmod +x "$d/v1/bin/step"
ctl deploy shop "$d/v1" --soak 0 >"$d/o" && wrong "deploy does not fail"
grep -rqs 'fits 42' "$d" && right "the cause is in the output or in a log"
wrong "the cause is nowhere; deploy said: $(grep prepare "$d/o")"
