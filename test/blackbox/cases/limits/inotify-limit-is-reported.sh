#!/bin/bash
# Other software has used up the inotify instances, and later the watches, when the daemon starts. doctor should warn that
# restart_on_change does not work, and its advice should repair that. A missing folder should get no such warning.
# needs: unshare
. "$(dirname "$0")/../lib.bash"
if [ -z "$HAS_OWN_LIMITS" ]; then
	unshare --user --map-root-user test -w /proc/sys/user/max_inotify_watches || skip "needs a user namespace"
	HAS_OWN_LIMITS=1 unshare --user --map-root-user "$0"
	exit
fi
mkdir "$d/etc"
echo old >"$d/etc/web.crt"
conf <<X
[program:web]
command=sleep 1000
startsecs=0
restart_on_change=$d/etc/web.crt, $d/later/web.key
X
is_reported() { ctl doctor | grep -E "^warning \(kernel\).*fs.inotify.max_user_$limit.*restart_on_change.*web"; }
is_repaired() { answers && ! ctl doctor | grep inotify; }
is_restarted() { is web RUNNING && [ "$(ctl pid web)" != "$web" ]; }
for limit in instances watches; do
	echo 0 >"/proc/sys/user/max_inotify_$limit" || skip "cannot set the limits of inotify"
	up
	reach web RUNNING
	web=$(ctl pid web)
	soon is_reported || wrong "without $limit, doctor says: $(ctl doctor)"
	echo 100 >"/proc/sys/user/max_inotify_$limit"
	ends_with 0 '' ctl upgrade
	soon is_repaired || wrong "after the advice, doctor says: $(ctl doctor)"
	[ "$(ctl pid web)" = "$web" ] || wrong "the advice has restarted web"
	echo "$limit" >"$d/etc/web.crt"
	soon is_restarted || wrong "after the advice, web does not follow its file"
	kill "$pid"
	wait "$pid"
done
right "doctor names each limit, and its advice works"
