#!/bin/bash
# The failure of a job stays visible after a drain of its node and a restart of all nodes. An undeploy ends it.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
bare
printf '%s\n' '[app:shop]' '[program:backup]' 'command=sh -c "sleep 1; echo no tape; exit 7"' 'schedule=0 3 29 2 *' | app v1
must 0 ship 1 v1
shown() { sv 2 "$1" | grep "$2" >/dev/null; }
started() { sv 1 start shop:backup >/dev/null 2>&1 || shown apps 'exit status 7'; }
soon started || untried "the job does not start"
quoted() { sv 2 doctor -o json | grep 'no tape' >/dev/null; }
await "doctor does not quote the output" quoted
must 0 sv 1 drain n1
await "after a drain, apps lacks the failure" shown apps 'n2.*exit status 7'
stored() { grep -rqs --include=owners.json 'exit status 7' "$d"; }
await "the failure is not stored" stored
off 1 2
boot 1
boot 2
complete
await "after a restart, doctor lacks the failure" shown doctor 'backup.*exit status 7'
must 0 sv 2 undeploy shop --yes
must 0 ship 2 v1
await "a new app inherits the failure" told 2 'shop["state"] == "ok"'
right "the failure belongs to the job"
