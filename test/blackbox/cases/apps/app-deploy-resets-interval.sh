#!/bin/bash
# An app is deployed more often than its job's interval, as with @every 1d and daily deploys. The job must still run. CONTROL: no deploys.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
version() { app "$1" <<-X
	[app:shop]
	[program:backup]
	command=./bin/web job
	schedule=@every 5s
	catch_up=true
X
}
version v0
must 0 ship 1 v0
end=$((SECONDS + PATIENCE)) n=0
until seen job backup; do
	[ $SECONDS -lt $end ] || wrong "a job with @every 5s and catch_up has not run with $n deploys; doctor says: $(sv 1 doctor | head -n 1)"
	[ -n "$CONTROL" ] || {
		version v$((++n))
		must 0 ship 1 v$n
	}
done
right "the job has run"
