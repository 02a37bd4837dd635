#!/bin/bash
# A user upgrades in place while programs are being started in their cgroups. No start should fail because of that.
# heavy
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:task]
command=sleep 1000
process_name=%(program_name)s_%(process_num)02d
numprocs=30
startsecs=0
startretries=0
autorestart=true
kill_tree=true
X
up
all_run() { [ "$(ctl status | grep -c RUNNING)" = 30 ]; }
for _ in {1..6}; do
	soon all_run || wrong "not all programs run: $(ctl status | grep -v RUNNING | head -n 1)"
	ctl signal KILL all >/dev/null &
	ctl upgrade >/dev/null || wrong "the upgrade has failed"
	wait $!
	grep spawnerr "$d"/d.log && wrong "an upgrade has made a start fail"
done
right "no start has failed in six upgrades"
