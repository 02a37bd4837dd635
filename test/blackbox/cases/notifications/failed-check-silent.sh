#!/bin/bash
# A program fails its alive_check and is restarted, which is the default action. The event "unhealthy" must be sent.
. "$(dirname "$0")/../lib.bash"
receiver 29951
conf <<X
[notify:chat]
url=http://127.0.0.1:29951/
gather=1
[program:web]
command=sleep 1000
alive_check=test ! -e $d/hung
alive_period=1
alive_failures=2
post_stop=rm -f $d/hung
alive_action=$([ -n "$CONTROL" ] && echo none || echo restart)
X
up
reach web RUNNING
touch "$d/hung"
soon grep -q web "$d/told" || wrong "no notification, although the log says: $(grep -o -m 1 "web is not alive.*" "$d/d.log" | sed "s|$d/||g")"
right "the receiver got: $(head -n 1 "$d/told" | sed "s|$d/||g")"
