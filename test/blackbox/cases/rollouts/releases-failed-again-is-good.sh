#!/bin/bash
# web is FATAL, and a fix is deployed that fails too. deploy must fail, or at least name the process.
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
startretries=0
X
up
release v1 "[ -e $d/broken ] && exit 1; exec sleep 1000"
release v2 "exit 1"
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
[ "$CONTROL" ] || {
	touch "$d/broken"
	ctl restart shop:web >/dev/null
	reach shop:web FATAL
}
ctl deploy shop "$d/v2" --soak 3 >"$d/o" || right "deploy fails"
grep -q web "$d/o" && right "deploy names the process"
sleep 2
wrong "web is $(state shop:web), and deploy said: $(tail -n 2 "$d/o" | xargs)"
