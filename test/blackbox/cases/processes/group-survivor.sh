#!/bin/bash
# From F1bonacc1/process-compose#520 (2026): a child in the process group survives the stop of its leader.
# The leader ends on SIGTERM, its child ignores SIGTERM. With stopasgroup and killasgroup the group should get SIGKILL
# after stopwaitsecs; "stopped" is reported, the child runs on and keeps its port.
# Supervisor 4.2.5: wrong.
. "$(dirname "$0")/../lib.bash"
cat >"$d/leader" <<X
#!/bin/bash
trap 'exit 0' TERM
bash -c 'trap "" TERM; echo \$\$ >$d/kid; while :; do sleep 0.3; done' &
wait
X
chmod +x "$d/leader"
conf <<X
[program:a]
command=$d/leader
stopasgroup=true
killasgroup=true
stopwaitsecs=1
X
up
soon test -s "$d/kid"
reach a RUNNING
ctl stop a >/dev/null
kid=$(cat "$d/kid")
soon eval '! kill -0 $kid' && {
	echo "right: the whole group is gone"
	exit 0
}
kill -9 "$kid"
echo "wrong: stop said 'stopped', a child of the group stays alive (stopwaitsecs=1, killasgroup=true)"
exit 1
