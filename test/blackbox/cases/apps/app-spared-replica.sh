#!/bin/bash
# A deploy is withdrawn while the previous version cannot start. The replicas that keep serving are listed, and are replaced later.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for v in v1 v2; do
	app $v <<X
[app:shop]
[program:web]
command=sh -c "test ! -e $d/flags/$v && exec ./bin/web"
replicas=3
startretries=0
ready_check=log:ready
X
done
bare
must 0 ship 1 v1 --soak 0
touch "$d/flags/v1"
ship 1 v2 --soak 600 >deploy.out 2>&1 &
deploy=$!
await "v2 does not run" told 1 'all(r["state"] == "RUNNING" and r["version"] == 2 for r in web["replicas"])'
must '0|1' sv 1 rollback shop
wait $deploy
read -r crashing spared <<<"$(field 1 web)"
now "the return has not left two replicas serving" test -n "$spared"
now "apps does not explain $spared" told 1 "any(r['name'] == '$spared' and 'outage' in r['reason'] for r in web['replicas'])"
must '1|2' sv 1 doctor
now "doctor does not name $spared" grep -q "$spared.*outage" <<<"$said"
! grep -q "supervisorctl update" <<<"$said" || wrong "doctor advises an update, which would stop all replicas"

mark
kill -9 "$(pid_of "$crashing")"
await "$crashing has not tried v1" told 1 "any(r['name'] == '$crashing' and r['version'] == 1 for r in web['replicas'])"
! seen 'begin|down' || wrong "the withdrawn version was started, or the last replica was stopped: $(events 'begin|down')"
now "the folder of $spared is gone" test -x "$(fact "$(pid_of "$spared")" cwd)/bin/web"

rm "$d/flags/v1"
sv 1 start shop:web >start.out 2>&1 # This only saves the wait for the next retry.
await "$spared keeps the withdrawn version" runs web 3 v1
[ "$(most_down web)" = 0 ] || wrong "$spared was stopped before another replica served"
await "the app is not ok" told 1 'shop["state"] == "ok"'
right "the spared replicas were listed and replaced"
