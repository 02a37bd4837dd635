#!/bin/bash
# No process fits the release: the program is named web, the release shop. With fleet=true.
# deploy must restart the program, fail, or say that it has restarted nothing.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
# release NAME [BODY]: a folder with the program bin/web.
release() {
	mkdir -p "$d/$1/bin"
	echo "$1" >"$d/$1/version"
	printf '#!/bin/sh\n%s\n' "${2:-exec sleep 1000}" >"$d/$1/bin/web"
	chmod +x "$d/$1/bin/web"
}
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
ctl deploy shop "$d/v1" --soak 1 >"$d/o" || right "deploy fails"
[ "$(ctl pid web)" != "$before" ] && right "web was restarted"
grep -qiE 'warn|no process|nothing|web|programs' "$d/o" && right "deploy tells of it"
wrong "web still runs the old files, and deploy said: $(tail -n 2 "$d/o" | xargs)"
