#!/bin/bash
# docs/cluster/access.md: if a daemon that runs as root has no user for a release, only admins may deploy. n2 is such a node,
# and is down while a token of the role operate deploys with --without-missing. When n2 is back, it must not run the
# token's command as root. CONTROL=1 leaves n2 up.
# needs: root
# weight: 3
. "$(dirname "$0")/../lib.bash"
port=33254 nodes=2 login=$'username=ops\npassword=secret' as='-u ops -p secret'
chmod 755 "$d"
mkdir "$d/pkg" "$d/srv1" "$d/srv2"
mkdir -m 700 "$d/root"
chown nobody "$d/srv1"
for i in 1 2; do
	node $i <<X
[release:shop]
path=$d/srv$i
prepare=./prepare
$([ $i = 1 ] && echo user=nobody)
[program:shop]
command=sleep 1000
user=nobody
startsecs=0
X
	sed -i 's/^synchro_options=.*/synchro_options=LIST,TIMEOUT/' "$d/$i/s.conf"
done
printf '#!/bin/sh\ntouch %s/root/ran; exit 0\n' "$d" >"$d/pkg/prepare"
chmod 755 "$d/pkg/prepare"
cluster
token=$(at 1 token create ci --role operate --programs shop)
lost() { at 1 instance_status | grep n2 | grep -qE 'STOPPED|FAILED' && at 1 sstate | grep -q OPERATION; }
[ "$CONTROL" ] || {
	kill "$node2"
	wait "$node2"
	soon lost || untried "n1 does not miss n2"
}
deploy() { as="-u token -p $token" at 1 deploy shop "$d/pkg" --soak 0 --without-missing; }
if [ "$CONTROL" ]; then
	ends_with 1 'would run commands as root, which requires the admin role' deploy
else
	ends_with 0 'n2: it is left out: it is down.*release 1 of shop is in use' deploy
	start 2
	soon 20 test -e "$d/root/ran" && wrong "n2 came back and has run the command as root"
	soon grep -q 'it was deployed by .*requires the admin role' "$d/2/d.log" || wrong "n2 does not refuse the release"
fi
[ ! -e "$d/root/ran" ] || wrong "n2 has run the command of an operate token as root"
right "n2 has refused to run the command as root"
