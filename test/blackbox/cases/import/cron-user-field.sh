#!/bin/bash
# A file for /etc/cron.d lies in a repository as shop.cron. Its sixth field should become the user, not the command.
. "$(dirname "$0")/../lib.bash"
echo '0 3 * * * nobody /bin/echo bill' >"$d/shop.cron"
"$SUPERVISORD" import "$d/shop.cron" >"$d/i.conf"
grep -qx 'user=nobody' "$d/i.conf" || wrong "the user became the command: $(grep '^command=' "$d/i.conf")"
right "the job has its user"
