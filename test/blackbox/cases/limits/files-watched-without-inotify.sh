#!/bin/bash
# Other software has used up the inotify instances, and later the watches, when the daemon starts. restart_on_change
# should work all the same.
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
restart_on_change=$d/etc/web.crt
X
is_restarted() { is web RUNNING && [ "$(ctl pid web)" != "$web" ]; }
for limit in instances watches; do
	echo 0 >"/proc/sys/user/max_inotify_$limit" || skip "cannot set the limits of inotify"
	up
	reach web RUNNING
	web=$(ctl pid web)
	echo "$limit" >"$d/etc/web.crt"
	soon is_restarted || wrong "without $limit, web does not follow its file"
	kill "$pid"
	wait "$pid"
	echo 100 >"/proc/sys/user/max_inotify_$limit"
done
right "web follows its file without inotify"
