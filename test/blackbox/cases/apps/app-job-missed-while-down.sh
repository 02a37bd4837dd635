#!/bin/bash
# The daemon is down while a job without catch_up is due. The next daemon records the miss.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
printf '%s\n' '[app:shop]' '[program:report]' command=true 'schedule=*/2 * * * * *' | app v1
must 0 ship 1 v1
soon grep -rqs --include=jobs.json '"due"' "$d" || untried "the next run is not stored"
off 1
due=$(($(date +%s) + 2))
has_passed() { [ "$(date +%s)" -gt "$due" ]; }
soon has_passed
boot 1
recorded() { sv 1 history -n 1000 | grep 'report.* missed: the daemon was not running' >/dev/null; }
await "the history has no miss" recorded
right "the miss is recorded"
