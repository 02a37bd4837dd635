#!/bin/bash
# A cron job reads its standard input. After the import it should still get the end of file, and not wait for ever.
. "$(dirname "$0")/../lib.bash"
echo "0 3 1 $(date -d '6 months' +%-m) * cat; touch $d/done" >"$d/shop"
"$SUPERVISORD" import "$d/shop" >"$d/i.conf"
conf <"$d/i.conf"
up
ctl start shop:cat
soon test -e "$d/done" || timed_out "the job still waits for its standard input: $(ctl status)"
right "the job has ended"
