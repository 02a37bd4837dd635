#!/bin/bash
# One of two nodes is lost, so the job gets no lease. The app is degraded until the job has run again.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
members ownership_lease=5 </dev/null
form
printf '%s\n' '[app:shop]' '[program:report]' 'command=./bin/web job' 'schedule=*/3 * * * * *' | app v1
must 0 ship 1 v1
soon seen job report || untried "the job does not run"
off 2
reported() { sv 1 "$1" | grep 'report.* missed: .*majority' >/dev/null; }
await "doctor reports no miss" reported doctor
await "the history has no miss" reported history
await "the app is not degraded" told 1 'shop["state"] == "degraded"'
boot 2
await "the app stays degraded" told 1 'shop["state"] == "ok"'
right "the miss is a problem until the next success"
