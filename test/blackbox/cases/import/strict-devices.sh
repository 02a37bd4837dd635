#!/bin/bash
# ProtectSystem=strict leaves /dev and /proc writable, so a service can use its serial port. The case has its own /dev.
# needs: root unshare
[ "$INSIDE" ] || INSIDE=1 exec unshare -m --propagation private bash "$0"
. "$(dirname "$0")/../lib.bash"
mount -t tmpfs dev /dev || skip "needs the right to mount a /dev of its own"
mknod -m 666 /dev/null c 1 3 || skip "needs the right to create devices"
mknod -m 666 /dev/urandom c 1 9
mknod /dev/ttyUSB0 c 1 3
cat >"$d/modem.service" <<X
[Service]
ExecStart=/bin/sh -c "echo AT >/dev/ttyUSB0 && echo 500 >/proc/self/oom_score_adj && echo sent; echo end; exec sleep 100"
NoNewPrivileges=yes
ProtectSystem=strict
[Install]
WantedBy=multi-user.target
X
"$SUPERVISORD" import "$d/modem.service" >"$d/i.conf" || wrong "the import ended with $?"
conf <"$d/i.conf"
"$SUPERVISORD" check -c "$d/s.conf" | grep -qi 'cannot start.*landlock' && skip "needs Landlock, which Linux has from 5.13 on"
up
soon eval 'ctl tail modem | grep end'
ctl tail modem | grep -q sent || wrong "$(ctl tail modem | head -n 1)"
right "the program can write its device"
