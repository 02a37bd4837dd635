#!/bin/bash
# An overlay deploys a second app beside production, in the context that the file names. Messages name the overlay's
# lines, and a rollback restores the merged file.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
context=prod
soak=0
environment=DB=production,NODE_ENV=production
[program:web]
command=./bin/web listen=%(port)d
ready_check=log:ready
port=$((port + 10))
service=web
X
overlay() { printf '%s\n' '[app:staging]' '[program:web]' "$@" >"$d/staging.conf"; }
stage() { "$SUPERVISORCTL" deploy -f supvisors.conf -f "$d/staging.conf" "$@"; }
staging_has() { [ "$(sock 1 run staging:web -- sh -c 'echo "$DB/$STEP"' 2>/dev/null </dev/null)" = "$1" ]; }
bare
cd v1 || exit 1
must 2 "$SUPERVISORCTL" deploy
grep -q 'no context prod' <<<"$said" || wrong "a missing context is not named: $said"
must 0 "$SUPERVISORCTL" login "$(sock 1 token create me --role admin --login 2>/dev/null)" --name prod
must 0 "$SUPERVISORCTL" deploy
before=$(live)

overlay startsecs=soon
must '1|2' stage
grep -q 'staging.conf:3' <<<"$said" || wrong "the error does not name the overlay's line: $said"
! grep -q staging/supvisors.conf <<<"$said" || wrong "the error names the merged file: $said"
overlay environment=STEP=1 colour=red
must 0 stage
grep -q 'staging.conf:4' <<<"$said" || wrong "the warning does not name the overlay's line: $said"
grep -q 'supvisors.conf:9.*service' <<<"$said" || wrong "deploy does not say what is left out: $said"
grep -q 'warning: supvisors.conf:4: .*drops NODE_ENV' <<<"$said" || wrong "deploy does not warn of the lost mode: $said"
now "staging has other variables than its own" staging_has /1
must 0 stage --plan
grep -q 'warning: .*drops NODE_ENV' <<<"$said" || wrong "the plan does not warn of the lost mode: $said"

overlay environment=STEP=2
must 0 stage - < <(tar c .)
now "the overlay does not apply to an archive" staging_has /2
must 0 "$SUPERVISORCTL" rollback staging
now "the rollback has not restored the merged file" staging_has /1
now "production was restarted" kept "$before"
right "staging runs beside production, with its own settings"
