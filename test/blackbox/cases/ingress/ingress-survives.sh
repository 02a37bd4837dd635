#!/bin/bash
# A root daemon on port 80, from a binary that only root can read. Requests are not handled as root. They pass an update of [ingress], an upgrade,
# a reload, a frozen daemon, its crash, its return and a shutdown.
# needs: root curl openssl jq ss
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1 drop=
install -m 700 "$SUPERVISORD" "$d/supvisors"
SUPERVISORD=$d/supvisors
for folder in /srv /run /var/lib; do mount -t tmpfs -o mode=755 none "$folder" || untried "mount is refused"; done
web_port() { echo 80; }
# replaced WHAT waits until another ingress than $current takes the connections, and until the old one has ended.
replaced() {
	await "the old ingress does not end after $1" dead "$current"
	current=$(ingress_of 1)
	clean "$1"
}
own=user=nobody version v1
member 1 <<<$'[ingress]\nacme=none'
sed -i '/^\[supervisord\]/a leftovers=keep' 1/s.conf
form
launch v1
expect "port 80" 'v1 n1 200' ask 1 /
current=$(ingress_of 1)
[ -n "$current" ] || untried "ss names no process"
! grep -qP '^Uid:.*\t0\b|^CapEff:.*[1-9a-f]' "/proc/$current/status" || wrong "requests are handled with the rights of root"
traffic 1

sed -i "/^\[ingress\]/a access_log=$d/access.log" 1/s.conf
must 0 sock 1 update
replaced "an update"

hold 1 order
must 0 sock 1 upgrade
await "the old ingress still takes connections after the upgrade" has_new_ingress 1 "$current"
release order 'v1 n1 200'
replaced "an upgrade"
expect "a request after the upgrade" 'v1 n1 200' ask 1 /logged
await "the access log lacks a request" grep -qF '"path":"/logged"' access.log

must 0 sock 1 reload
replaced "a reload"

kill -STOP "$(daemon 1)"
clean "a frozen daemon"
{
	kill -9 "$(daemon 1)"
	wait "$(daemon 1)"
} 2>/dev/null
clean "a killed daemon"
form
replaced "the return of the daemon"
calm

kill -9 "$current"
await "the ingress survives SIGKILL" not test -e "/proc/$current"
expect "the first request after a crash of the ingress" 'v1 n1 200' ask 1 /

hold 1 last
kill "$(daemon 1)"
await "the port stays open during a shutdown" not listens 80
release last 'v1 n1 200'
await "the daemon does not end" dead "$(daemon 1)"
right "$(wc -l <answers) requests passed an update, an upgrade, a reload, a freeze and a crash of the daemon"
