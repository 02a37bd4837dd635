#!/bin/bash
# 30 programs fail at once, and [notify:chat] sends one long text. The chat refuses texts of more than 2,000 characters
# with status 400, as Discord does. The user should learn about the failures, and in any case about those that come
# later.
. "$(dirname "$0")/../lib.bash"
receiver 41511 2000
conf <<'X'
[notify:chat]
url=http://127.0.0.1:41511/hook
when=fatal
gather=1
[program:worker]
command=false
process_name=%(program_name)s_with_a_long_name_%(process_num)02d
numprocs=30
startretries=0
autostart=false
[program:later]
command=false
startretries=0
autostart=false
X
up
ctl start 'worker:*' >/dev/null
sleep 4
ctl start later >/dev/null
soon grep -q later "$d/told" && right "the chat got: $(head -n 1 "$d/told" | cut -c1-100)"
wrong "31 programs are FATAL, and the chat got nothing: $(grep -a notify "$d/d.log" | tail -n 1 | cut -d' ' -f3-)"
