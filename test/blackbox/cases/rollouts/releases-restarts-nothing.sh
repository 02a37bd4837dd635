#!/bin/bash
# No process fits the release: the program is named web, the release shop. With fleet=true. deploy must succeed, and
# warn that it has restarted nothing.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
release v0
mv "$d/v0" "$d/srv/old"
ln -s old "$d/srv/current"
conf fleet=true <<X
[release:shop]
path=%(here)s/srv
${CONTROL:+programs=web}
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
up
reach web RUNNING
before=$(ctl pid web)
release v1
if [ "$CONTROL" ]; then
	ends_with 0 'restarted web.*release 1 of shop is in use' ctl deploy shop "$d/v1" --soak 1
	[ "$(ctl pid web)" != "$before" ] || wrong "web was not restarted"
	right "web was restarted"
fi
ends_with 0 'warning: no process belongs to the release, so nothing was restarted.*release 1 of shop is in use' \
	ctl deploy shop "$d/v1" --soak 1
ends_with 0 "^$before$" ctl pid web
right "deploy warns that it has restarted nothing"
