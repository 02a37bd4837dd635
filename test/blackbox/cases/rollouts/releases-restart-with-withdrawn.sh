#!/bin/bash
# web has restart_with=php, and comes first in its group. A good release must be accepted.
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
programs=web,php
[program:php]
command=sleep 1000
[program:web]
command=%(here)s/srv/current/bin/web
$([ "$CONTROL" ] && echo depends_on=php || echo restart_with=php)
X
up
reach shop:web RUNNING
release v1
ctl deploy shop "$d/v1" --soak 4 >"$d/o" && right "the release is in use"
wrong "a good release: $(grep -v -e 'goes to' -e changing "$d/o" | xargs -0 | tr '\n' ' ')"
