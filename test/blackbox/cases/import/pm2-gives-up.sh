#!/bin/bash
# The database of an app of PM2 is away for longer than max_restarts starts. The app should come back, because PM2 counts
# failed starts only right after a user has started it.
. "$(dirname "$0")/../lib.bash"
touch "$d/db"
echo "echo start >>$d/starts; while [ -e $d/db ]; do sleep 0.1; done; exit 1" >"$d/app.sh"
echo '{"apps": [{"name": "app", "script": "app.sh", "max_restarts": 2, "restart_delay": 100}]}' >"$d/ecosystem.config.json"
"$SUPERVISORD" import "$d/ecosystem.config.json" >"$d/i.conf"
grep -q '^; differs: max_restarts' "$d/i.conf" || wrong "the import does not say that max_restarts differs"
conf <"$d/i.conf"
up
reach app RUNNING
rm "$d/db"
started_often() { [ "$(wc -l <"$d/starts")" -ge 8 ]; }
soon started_often || wrong "the daemon gave up during the outage: the app is $(state app)"
touch "$d/db"
soon is app RUNNING || timed_out "after the outage the app is $(state app)"
right "the app is back after the outage"
