#!/bin/bash
# A cron line names a script without #!. It should run after the import, because cron gives each line to a shell.
. "$(dirname "$0")/../lib.bash"
echo "touch $d/done" >"$d/backup"
chmod +x "$d/backup"
echo "0 3 1 $(date -d '6 months' +%-m) * $d/backup" >"$d/shop"
"$SUPERVISORD" import "$d/shop" >"$d/i.conf"
conf <"$d/i.conf"
up
ctl start shop:backup
soon test -e "$d/done" || timed_out "the script has not run: $(ctl status)"
right "the script has run"
