#!/bin/bash
# A nightly job has failed, and a change of another program is deployed. The job has not run again, so the failure must stay visible.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for v in v1 v2; do
	printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web '[program:backup]' 'command=sh -c "sleep 1; exit 1"' 'schedule=0 3 29 2 *' | app $v
done
bare
must 0 ship 1 v1
sv 1 start shop:backup >/dev/null 2>&1
shown() { sv 1 doctor | grep -q backup || sv 1 apps | grep backup | grep -qi fail; }
soon shown || untried "the failure is never shown"
[ -n "$CONTROL" ] || must 0 ship 1 v2
soon shown || wrong "after a deploy, neither doctor nor apps knows of the failed run: $(sv 1 apps | grep backup_0 | xargs)"
right "the failed run is still shown"
