#!/bin/bash
# Debian's cron ignores the files of cron.d that have a dot in their name. The import of a copy must not revive them.
. "$(dirname "$0")/../lib.bash"
[ ! -e /usr/sbin/crond ] || skip "needs a host without cronie"
mkdir "$d/cron.d"
echo '0 3 * * * root /bin/echo bill' | tee "$d"/cron.d/shop{,.save,.off} >/dev/null
"$SUPERVISORD" import "$d/cron.d" >"$d/i.conf" && wrong "the import does not report the ignored files"
jobs=$(grep -c '^schedule=' "$d/i.conf")
[ "$jobs" = 1 ] || wrong "cron runs the job once a night, the daemon $jobs times"
right "one job has a schedule"
