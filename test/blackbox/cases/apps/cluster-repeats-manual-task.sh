#!/bin/bash
# Manual tasks with one replica and with replicas=all have run in a cluster. No upgrade, deploy, drain, failover or
# reboot should run them again, and each later start should. FIRST_DAEMON names the previous release to begin with.
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
for v in v1 v2; do
	printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web replicas=2 \
		'[program:one]' 'command=./bin/web job=3' autostart=false autorestart=false \
		'[program:each]' 'command=./bin/web each job=3' autostart=false autorestart=false replicas=all | app $v
done
# ran N ONE EACH: node N sees the tasks end, and they have had so many runs in total.
ran() {
	await "the tasks do not end" told "$1" 'all(r["state"] in ("EXITED", "STOPPED") for r in one["replicas"] + each["replicas"])'
	[ "$(events job one | wc -l) $(events job each | wc -l)" = "$2 $3" ] ||
		wrong "line ${BASH_LINENO[0]}: want $2 and $3 runs: $(events job | cut -d' ' -f3-5 | paste -sd,)"
}
SUPERVISORD=${FIRST_DAEMON:-$SUPERVISORD} bare
must 0 ship 1 v1
for n in 1 2; do
	must 0 sv 2 start shop:one shop:each
	ran 1 $n $((2 * n))
	must 0 sock $n upgrade "$SUPERVISORD"
	complete
done
must 0 ship 1 v2
ran 1 2 4

holder=$(events job one | awk 'END {print substr($4, 2)}')
peer=$(other "$holder")
must 0 sv 1 drain "n$holder"
must 0 sv 1 start shop:one
must 0 sv 1 undrain "n$holder"
ran 1 3 4

off "$peer"
await "the task gets no new node" told "$holder" "one['replicas'][0]['node'] == 'n$holder'"
boot "$peer"
complete
await "the app is not ok" told 1 'shop["state"] == "ok" and len(each["replicas"]) == 2'
ran 1 3 4
must 0 sv 1 start shop:one shop:each
ran 1 4 6
right "each start was one run"
