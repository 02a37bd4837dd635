#!/bin/bash
# A oneshot unit without [Install] and without a timer runs only when an admin starts it, also after the import.
. "$(dirname "$0")/../lib.bash"
cat >"$d/shop-web.service" <<X
[Service]
ExecStart=/bin/sleep 100
[Install]
WantedBy=multi-user.target
X
cat >"$d/shop-restore.service" <<X
[Service]
Type=oneshot
ExecStart=/bin/touch $d/restored
X
"$SUPERVISORD" import "$d"/shop-*.service >"$d/i.conf" || wrong "the import ended with $?"
conf <"$d/i.conf"
up
reach shop-web RUNNING
is shop-restore STOPPED || wrong "the daemon has started the restore: $(ctl status shop-restore)"
ctl start shop-restore
soon test -e "$d/restored" || timed_out "an admin cannot start the restore"
right "the restore runs only when an admin starts it"
