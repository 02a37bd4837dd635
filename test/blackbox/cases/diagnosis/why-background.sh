#!/bin/bash
# The command is "run.sh start", which puts a server into the background and ends. Each retry starts one more server,
# and the program becomes FATAL. "check", "why", "doctor" or the log should say that the program goes into the
# background.
# Sources: Supervisor/supervisor#1671, ideawu/ssdb#845
. "$(dirname "$0")/../lib.bash"
printf '#!/bin/sh\nnohup sleep 1000 >/dev/null 2>&1 &\necho $! >>%s/pids\n' "$d" >"$d/run.sh"
conf <<X
[program:svc]
command=/bin/sh $d/run.sh start
startretries=2
X
up
soon is svc 'FATAL|EXITED'
seen=$(
	check
	ctl why svc
	ctl doctor
	ctl status svc
	grep -a svc "$d/d.log"
)
grep -qiE 'background|foreground|left behind|outlive|kill_tree|daemoni' <<<"$seen" && right "the user learns that the program goes into the background"
wrong "$(wc -l <"$d/pids") servers run, svc is $(state svc), and why says only: $(ctl why svc | head -n 1)"
