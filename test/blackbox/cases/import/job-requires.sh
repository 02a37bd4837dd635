#!/bin/bash
# The service of a timer requires a oneshot service. systemd runs that one before each run, so each upload has a new dump.
. "$(dirname "$0")/../lib.bash"
cat >"$d/dump.service" <<X
[Service]
Type=oneshot
ExecStart=/bin/sh -c "echo dump >>$d/ran"
X
cat >"$d/upload.service" <<X
[Unit]
Requires=dump.service
After=dump.service
[Service]
Type=oneshot
ExecStart=/bin/sh -c "echo upload >>$d/ran"
X
cat >"$d/upload.timer" <<X
[Timer]
OnCalendar=*:*:*
[Install]
WantedBy=timers.target
X
"$SUPERVISORD" import "$d/dump.service" "$d/upload.service" >"$d/i.conf" || wrong "the import ended with $?"
conf <"$d/i.conf"
up
soon awk 'END { exit NR < 4 }' "$d/ran" || timed_out "the job does not run"
ran=$(head -n 4 "$d/ran" | xargs)
[ "$ran" = "dump upload dump upload" ] || wrong "the order is: $ran"
right "each upload has its dump"
