#!/bin/bash
# A node of a cluster has [user:ann], but no username on its port and no cluster_secret. docs/reference/security.md:
# each TCP port then asks for a login. Another daemon, which knows no password, joins it. That daemon must not stop a
# program there, and check must report the missing secret.
# CONTROL=1 gives the node a secret.
. "$(dirname "$0")/../lib.bash"
port=33200 nodes=2
node 1 "${CONTROL:+cluster_secret=0123456789abcdef0123}" <<'X'
[user:ann]
password=annspassword
role=admin
[program:db]
command=sleep 1000
startsecs=0
X
node 2 </dev/null
for i in 1 2; do sed -i "s/^supvisors_list=.*/join=127.0.0.1:33201/; s/^synchro_options=.*/synchro_options=TIMEOUT/; s/^\[supervisord\]/&\nidentifier=n$i/" "$d/$i/s.conf"; done
chmod 600 "$d/1/s.conf"
[ "$CONTROL" ] || ends_with 2 'error: .*has users, but the cluster has no secret' "$SUPERVISORD" check -c "$d/1/s.conf"
ann() { as="-u ann -p annspassword" at 1 "$@"; }
runs() { ann status db | grep -q RUNNING; }
start 1
soon runs || untried "$(tail -n 1 "$d/1/out")"
start 2
stops() {
	at 2 stop --nodes n1 db
	! runs
}
soon 15 stops && wrong "a daemon without any password has stopped db on a node that has users"
right "the daemon without a password cannot stop db"
