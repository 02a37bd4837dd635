#!/bin/bash
# The pid file is in a folder that a reboot empties, as in Supervisor's sample file. A user runs "cluster init", and restarts
# the daemon with a reboot. The node must keep its earlier state and its authority.
# needs: root unshare ip curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
mkdir "$d/tmp" "$d/lib"
{ mount --bind "$d/lib" /var/lib && mount -t tmpfs -o mode=1777 tmp "$d/tmp"; } || skip "needs root"
trap 'umount -l "$d/tmp"; finish' EXIT
[ "$(stat -fc %T "$d")" != tmpfs ] || skip "needs a TMPDIR on a disk"
conf <<<$'[inet_http_server]\nport=127.0.0.1:34901'
sed -i "s|^pidfile=.*|pidfile=$d/tmp/d.pid|" "$d/s.conf"
up
ends_with 0 '' ctl token create early
ends_with 0 "state_dir = /var/lib/supvisors$d/tmp/d.state" "$SUPERVISORD" cluster init --yes -c "$d/s.conf"
kill "$pid"
wait "$pid"
rm -r "$d/tmp/d.state"
up
ends_with 0 early ctl token list
ends_with 0 svj_ ctl join-token
right "the node has its token and its authority after the reboot"
