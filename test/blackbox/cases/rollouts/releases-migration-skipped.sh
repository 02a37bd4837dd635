#!/bin/bash
# Only n2 can reach the database, so only n2 has prepare_once. deploy must run it, or refuse, or warn.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
# release NAME [BODY]: a folder with the program bin/web.
release() {
	mkdir -p "$d/$1/bin"
	echo "$1" >"$d/$1/version"
	printf '#!/bin/sh\n%s\n' "${2:-exec sleep 1000}" >"$d/$1/bin/web"
	chmod +x "$d/$1/bin/web"
}
port=31790 nodes=2
for n in $(seq $nodes); do
	node "$n" <<X
[release:shop]
path=%(here)s/srv
$([ "$n" = 2 ] || [ -n "$CONTROL" ] && echo "prepare_once=touch $d/migrated")
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
	mkdir "$d/$n/srv"
done
cluster
release v1
at 1 deploy shop "$d/v1" --soak 0 >"$d/o" || right "deploy refuses"
[ -e "$d/migrated" ] && right "the migration ran"
grep -q prepare_once "$d/o" && right "deploy tells of it"
wrong "the migration did not run, and deploy said: $(tail -n 1 "$d/o")"
