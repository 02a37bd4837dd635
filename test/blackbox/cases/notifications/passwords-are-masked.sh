#!/bin/bash
# A program has passwords in environment and env_files, and prints them when it crashes. By then the file has changed, and
# the daemon was upgraded in place. No alert or diagnosis may show a password, and a plain word must not garble a path.
. "$(dirname "$0")/../lib.bash"
receiver 23460
echo 'DATABASE_URL=postgres://shop:kq7%2FVt2xLm9@db/shop' >"$d/env"
cat >"$d/web" <<-X
	until [ -e $d/crash ]; do sleep 0.2; done
	echo "Error in /srv/shop/app.py: \$SMTP_PASSWORD, kq7/Vt2xLm9, \${DATABASE_URL%/*}:5432" >&2
	exit 1
X
conf <<-X
	[notify:chat]
	url=http://127.0.0.1:23460/hook
	gather=1
	[program:web]
	command=sh $d/web
	environment=SMTP_PASSWORD="Zr4-hN8wPc3",DB_PASSWORD="shop"
	env_files=$d/env
	autorestart=false
X
up
reach web RUNNING
echo 'DATABASE_URL=postgres://shop:new-password@db/shop' >"$d/env"
ends_with 0 '' ctl upgrade
touch "$d/crash"
soon 100 grep -q 'Error in' "$d/told" || timed_out "no alert quotes the program: $(<"$d/told")"

# is_masked SOURCE TEXT: requires that the text quotes the last line, and has no password.
is_masked() {
	! grep -E 'Vt2xLm9|Zr4-hN8wPc3' <<<"$2" || wrong "$1 shows a password"
	grep -qF 'Error in /srv/shop/app.py: ***, ***, postgres://shop:***@db:5432' <<<"$2" || wrong "$1 lacks the last line: $2"
}
is_masked "the alert" "$(<"$d/told")"
is_masked "the crash report" "$(ctl crash web)"
is_masked why "$(ctl why web)"
is_masked doctor "$(ctl doctor)"
right "the alert, the crash report, why and doctor mask the passwords"
