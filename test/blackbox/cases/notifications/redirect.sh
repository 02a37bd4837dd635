#!/bin/bash
# The url of [notify:chat] has http, and the server answers 301 because it wants https. The message does not arrive, so
# the daemon should log the error, or send the message to the new address.
. "$(dirname "$0")/../lib.bash"
receiver 41512 0 301
conf <<'X'
[notify:chat]
url=http://127.0.0.1:41512/hook
when=fatal
gather=0
[program:bad]
command=false
startretries=0
X
up
reach bad FATAL
soon eval 'grep -q bad "$d/told" || grep -a notify "$d/d.log"' && right "$(cat "$d/told" 2>/dev/null || grep -a notify "$d/d.log" | tail -n 1 | cut -d' ' -f3-)"
wrong "the message about bad is lost, and the log of the daemon has no error"
