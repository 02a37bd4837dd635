#!/bin/bash
# prepare of a release fails. The history says that the roll-out has begun; it must also say that it failed. CONTROL=1 lets prepare succeed, and the program fail.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/srv" "$d/pkg"
printf '#!/bin/sh\nexit %d\n' "$([ "$CONTROL" ] && echo 0 || echo 3)" >"$d/pkg/prepare"
chmod 755 "$d/pkg/prepare"
conf <<X
[release:shop]
path=$d/srv
user=$(id -un)
prepare=./prepare
[program:shop]
command=$d/srv/current/missing
startretries=0
X
up
ctl deploy shop "$d/pkg" --soak 1 >/dev/null && untried "the deploy succeeds"
told() { ctl history | grep 'release 1' | grep -qvE 'begun$'; }
soon told || timed_out "the last that the history says of the failed release is: $(ctl history | grep 'release 1' | tail -n 1 | sed 's/(.*)//' | cut -c21-)"
right "the history tells of the failure"
