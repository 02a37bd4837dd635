#!/bin/bash
# systemd-tmpfiles removes from /tmp what is 10 days old, here 1 second. A program that has not used its private /tmp for
# so long must still have one, also after an upgrade in place. The case has its own /tmp and /var/tmp.
# needs: root systemd-tmpfiles
[ "$CASE_MOUNTED" ] || {
	unshare -m true 2>/dev/null || {
		echo "needs mount namespaces"
		exit 77
	}
	CASE_MOUNTED=1 exec unshare -m "$0"
}
# The library and the programs may be in the /tmp that the mounts hide.
exec 7<"$(dirname "$0")/../lib.bash" 8<"$SUPERVISORD" 9<"$SUPERVISORCTL"
cd / && mount -t tmpfs -o mode=1777 tmp /tmp && mount -t tmpfs -o mode=1777 tmp /var/tmp || exit 1
export TMPDIR=/var/tmp SUPERVISORD=/var/tmp/supvisors SUPERVISORCTL=/var/tmp/supervisorctl
cat <&7 >/var/tmp/lib.bash
cat <&8 >$SUPERVISORD
cat <&9 >$SUPERVISORCTL
chmod +x $SUPERVISORD $SUPERVISORCTL
exec 7<&- 8<&- 9<&-
# shellcheck source=../lib.bash
. /var/tmp/lib.bash
conf <<'X'
[program:web]
command=/bin/sh -c 'trap "touch /tmp/upload && echo stored; echo end" USR1; while :; do sleep 0.2; done'
redirect_stderr=true
private_tmp=true
X
echo 'q /tmp 1777 root root 1s' >"$d/tmp.conf"
clean() {
	sleep 1.5
	systemd-tmpfiles --clean "$d/tmp.conf"
}
up
reach web RUNNING
clean
said=$(ctl upgrade) || untried "$said"
clean
ctl signal USR1 web >/dev/null
soon eval 'ctl tail web | grep end'
ctl tail web | grep -q stored && right "the program still has its /tmp"
wrong "the program is $(state web), but its /tmp is gone: $(ctl tail web | head -n 1)"
