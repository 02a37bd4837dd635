#!/bin/bash
# The disk of n2 is full, and restore_state is set. A change that only n2 would store should fail and name n2, also if
# n1 takes the command. A change that n1 stores too should succeed, until the disk of n1 is full as well.
# needs: root unshare
[ -n "$HAS_OWN_MOUNTS" ] || HAS_OWN_MOUNTS=1 exec unshare --mount "$0"
. "$(dirname "$0")/../lib.bash"
port=47320 nodes=2 login=$'username=admin\npassword=secret' as='-u admin -p secret'
mkdir "$d"/disk{1,2}
mount -t tmpfs -o size=2m,mode=755 none "$d/disk2" || skip "needs to mount a tmpfs"
mount -t tmpfs -o size=2m,mode=755 none "$d/disk1"
trap 'umount -l "$d/disk1" "$d/disk2"; finish' EXIT
rules '<application name="shop"><start_sequence>1</start_sequence><programs><program name="db">
	<identifiers>n2</identifiers><start_sequence>1</start_sequence></program></programs></application>
	<application name="report"><partition_policy>QUORUM</partition_policy></application>'
for n in 1 2; do
	node $n "rules_files=$d/rules.xml"$'\n'"disabilities_file=$d/disk$n/disabled.json"$'\ncluster_secret=0123456789abcdef0123456789abcdef' <<-X
		[program:web]
		command=sleep 1000
		startsecs=0
		[program:db]
		command=sleep 1000
		startsecs=0
		autostart=false
		[program:report]
		command=true
		schedule=@daily
		[group:shop]
		programs=db
	X
	sed -i "/^\[supervisord\]/a restore_state=true\nstate_dir=$d/disk$n/state" "$d/$n/s.conf"
done
cluster
db_runs() { at 2 status shop:db | grep RUNNING; }
soon db_runs || untried "db does not run"
fails() { ends_with 1 "$1.*n2 cannot write it to disk" at "${@:2}"; }
is_silent() {
	ends_with 0 '' at "$@"
	[[ $said != *warning* ]] || wrong "${*:2} says: $said"
}
is_silent 2 restart_process CONFIG shop:db
is_silent 2 stop report
is_silent 1 start --nodes n1 report # Now only the history of the lease tells n2 that the job has resumed.
has_resumed() { ! grep '"stopped": true' "$d/disk2/state/owners.json"; }
soon has_resumed || untried "n2 has not stored that the job has resumed"
is_silent 1 token create ann
cat /dev/zero >"$d/disk2/filler" 2>/dev/null

fails 'web: ERROR' 1 stop --nodes all web
[[ $said != *'n1 cannot'* ]] || wrong "n1 is blamed too: $said"
is_silent 1 start web
is_silent 1 stop shop:db
is_silent 2 start_process CONFIG shop:db
is_silent 2 stop_process shop:db
is_silent 2 start_process CONFIG shop:db
is_silent 2 stop report
is_silent 2 token revoke ann
is_silent 1 token create ci
fails 'web: ERROR' 1 disable --nodes n2 web

cat /dev/zero >"$d/disk1/filler" 2>/dev/null
fails 'shop:.*: ERROR' 2 stop_application shop
fails '' 2 token revoke ci
fails '' 1 drain n2
right "only the changes that no node has stored fail"
