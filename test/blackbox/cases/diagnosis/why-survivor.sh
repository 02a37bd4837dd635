#!/bin/bash
# The command is a script that starts its server without exec. After "restart", the old server still has its address and
# the new one fails. "why" and "doctor" should name the process that is left, and the cure (exec, stopasgroup,
# kill_tree).
# Sources: edgi-govdata-archiving/web-monitoring-processing#207, mozilla/minion-backend#253
. "$(dirname "$0")/../lib.bash"
cat >"$d/server.py" <<X
import os, socket, time
open('$d/pids', 'a').write('%d\n' % os.getpid())
s = socket.socket(socket.AF_UNIX); s.bind('\0$d'); s.listen()
print('listening', flush=True); time.sleep(1000)
X
printf '#!/bin/sh\npython3 %s/server.py\n' "$d" >"$d/start.sh"
chmod +x "$d/start.sh"
conf <<X
[program:web]
command=$d/start.sh
stdout_logfile=$d/web.log
startsecs=2
startretries=0
X
up
soon grep -q listening "$d/web.log"
reach web RUNNING
first=$(head -n 1 "$d/pids")
ctl restart web >/dev/null
reach web FATAL
advice="process $first .* has outlived its program.*with exec, or set stopasgroup=true or kill_tree=true"
ends_with 0 "$advice" ctl why web
ends_with 2 "$advice" ctl doctor
right "why and doctor name process $first"
