#!/bin/bash
# The new release never passes its alive_check. All times have their defaults. deploy must not call it good.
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
timeout 52 "$SUPERVISORCTL" -c "$d/s.conf" deploy shop "$d/v2" >"$d/o" 2>&1 || right "the release was not accepted"
wrong "no alive_check of v2 has passed, but: $(tail -n 1 "$d/o")"
