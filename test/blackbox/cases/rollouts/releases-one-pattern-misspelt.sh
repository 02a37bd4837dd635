#!/bin/bash
# One of two names in a list is misspelt. check, doctor, deploy and apply name it, and do not name the other.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/srv" "$d/v1" "$d/set" "$d/app"
touch "$d/v1/file"
conf fleet=true <<X
[release:shop]
path=%(here)s/srv
programs=web,wroker
[program:web]
command=sleep 1000
startsecs=0
X
printf '[notify:ops]\ncommand=true\nnames=*web*,wroker\n' >"$d/set/ops.conf"
printf '[app:blog]\npath=%s\nuser=%s\n[program:web]\ncommand=sleep 1000\n' "$d/blog" "$(id -un)" |
	cat - "$d/set/ops.conf" >"$d/app/supvisors.conf"
up
reach web RUNNING
names_mistake() {
	local said
	said=$("$@")
	[ "$(grep -o "'[^']*' matches no" <<<"$said")" = "'wroker' matches no" ] || wrong "$* says: $said"
}
names_mistake check
names_mistake ctl doctor
names_mistake ctl apply --plan "$d/set"
names_mistake ctl deploy --plan "$d/app"
names_mistake ctl deploy shop "$d/v1" --soak 0
right "each command names the misspelt entry"
