#!/bin/bash
# The chat of [notify:chat] is away when a program becomes FATAL, and the daemon restarts. When the chat is back it
# should get the message: docs/operate/monitoring.md says that the next daemon tries again.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[notify:chat]
url=http://127.0.0.1:41513/hook
when=fatal
gather=0
[program:bad]
command=false
startretries=0
autostart=false
X
up
ctl start bad >/dev/null
reach bad FATAL
sleep 1.5
kill "$pid"
wait "$pid"
daemons=()
receiver 41513
up
soon grep -q bad "$d/told" && right "the chat got: $(head -n 1 "$d/told")"
wrong "15 s after the restart the chat has got no message"
