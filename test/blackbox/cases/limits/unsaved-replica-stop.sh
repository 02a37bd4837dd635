#!/bin/bash
# No node can store a stop. It should take effect everywhere, and fail in the shell and the dashboard, while the methods
# of Supervisor and Supvisors succeed. A restart should still start.
# needs: root unshare curl
[ -n "$HAS_OWN_MOUNTS" ] || HAS_OWN_MOUNTS=1 exec unshare --mount "$0"
. "$(dirname "$0")/../lib.bash"
port=47330 nodes=1
mkdir "$d/disk"
mount -t tmpfs -o size=2m,mode=755 none "$d/disk" || skip "needs to mount a tmpfs"
trap 'umount -l "$d/disk"; finish' EXIT
node 1 "disabilities_file=$d/disk/disabled.json" <<X
[program:web]
command=sleep 1000
startsecs=0
replicas=3
[program:agent]
command=sleep 1000
startsecs=0
[program:report]
command=true
schedule=@daily
X
sed -i "/^\[supervisord\]/a state_dir=$d/disk/state" "$d/1/s.conf"
cluster
has() { at 1 status "$1" | grep -q "$2"; }
soon has web:web_2 RUNNING || untried "web does not start"
call() {
	python3 -c 'import sys, xmlrpc.client as x; print(getattr(x.ServerProxy(sys.argv[1]), sys.argv[2])(sys.argv[3]))' \
		"http://127.0.0.1:$((port + 1))/RPC2" "$@" 2>&1
}
cat /dev/zero >"$d/disk/filler" 2>/dev/null

ends_with 0 True call supervisor.stopProcess web:web_0
ends_with 0 True call supvisors.stop_process web:web_1
ends_with 1 'may not survive a restart' at 1 stop_process web:web_2
has web RUNNING && wrong "a stop has had no effect"
at 1 restart web >/dev/null
has web:web_0 RUNNING || wrong "the restart has not started web"
ends_with 0 stopped at 1 stop agent
ends_with 0 started at 1 start agent
ends_with 0 True call supvisors.disable agent
has agent STOPPED || wrong "disable has not stopped agent"
ends_with 1 'may not survive a restart' at 1 disable agent

curl -sf -H 'Content-Type: application/json' -d '{"action":"stop","target":"report"}' \
	"http://127.0.0.1:$((port + 1))/ui/api/jobs" >/dev/null || wrong "the dashboard refuses the stop"
outcome() { curl -sf "http://127.0.0.1:$((port + 1))/ui/api/jobs" | grep -E '"state":"(done|failed)"'; }
soon outcome || timed_out "the job of the dashboard does not end"
ends_with 0 '"failed".*may not survive a restart' outcome
ends_with 1 'web:web_0.*may not survive a restart' at 1 stop all
right "only our own front ends fail"
