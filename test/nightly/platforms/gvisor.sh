#!/bin/bash
# The daemon runs in a container under gVisor, as with Docker's --runtime=runsc. A program should become RUNNING, and one
# that ends should be started again.
. "$(dirname "$0")/../../blackbox/cases/lib.bash"
conf <<X
[program:web]
command=sleep 1000
[program:worker]
command=sh -c 'echo run >>$d/runs; sleep 2; exit 1'
autorestart=true
X
cat >"$d/inside" <<X
touch $d/runs
"$SUPERVISORD" -n -c $d/s.conf >$d/out 2>&1 &
while [ "\$(wc -l <$d/runs)" -lt 2 ] && [ \$SECONDS -lt 40 ] && kill -0 \$!; do sleep 0.5; done
echo "\$(grep -m 1 Error $d/out) \$("$SUPERVISORCTL" -c $d/s.conf status web | tr -s ' '); runs of worker: \$(wc -l <$d/runs)"
X
# runsc changes the owner of its standard streams, so its input is an empty pipe and not /dev/null.
result=$(: | timeout 90 runsc --root "$d/runsc" --network=none --ignore-cgroups 'do' bash "$d/inside" 2>&1 | tail -n 1)
[[ $result =~ RUNNING.*worker:\ [2-9] ]] || wrong "$result"
right "$result"
