#!/bin/bash
# A program is above its memory_restart after each start, so the daemon restarts it every 5 s. After four restarts, doctor should name
# it, and a [notify:x] with when=flapping should have heard of it. CONTROL=1 lets the program end by itself instead.
. "$(dirname "$0")/../lib.bash"
conf <<X
[notify:ops]
when=flapping,exited,unhealthy,fatal
command=sh -c "cat >>$d/told"
[program:fat]
command=python3 -c "import time; open('$d/starts', 'a').write('x\n'); x = b'x' * (40 << 20); time.sleep($((CONTROL ? 3 : 1000))); exit(1)"
memory_restart=$((CONTROL ? 500 : 20))MB
autorestart=true
X
up
soon eval '[ $(wc -l <"$d/starts") -ge 5 ]' || untried "too few restarts"
soon 4 eval 'ctl doctor | grep -q fat' || bad="doctor says \"$(ctl doctor | head -n 1)\""
soon grep -q fat "$d/told" || bad+="${bad:+, }no notification"
[ -z "$bad" ] && right "doctor and the notification name the program"
wrong "after $(($(wc -l <"$d/starts") - 1)) restarts by memory_restart: $bad"
