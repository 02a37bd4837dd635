#!/bin/bash
# One run of a job hangs, so all later runs are skipped. The job's work is no longer done, and doctor must say so.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
printf '%s\n' '[app:shop]' '[program:backup]' command=./bin/backup 'schedule=*/2 * * * * *' | app v1
script "$d/v1/bin/backup" "while [ -e $d/flags/lock ]; do sleep 1; done; exec ./bin/web job"
bare
must 0 ship 1 v1
await "the job does not run" seen job backup 2
noticed() { sv 1 doctor | grep -q 'backup.*seems to hang'; }
is_over() { ! noticed; }
touch "$d/flags/lock"
await "doctor does not report the job" noticed
rm "$d/flags/lock"
await "the problem outlasts a success" is_over
right "a hung job is a problem until it succeeds"
