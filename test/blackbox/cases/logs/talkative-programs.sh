#!/bin/bash
# A program writes numbered lines one at a time. No line should be lost in a rotation, an
# upgrade in place or the exit, neither in a file nor on /dev/stdout.
# race
. "$(dirname "$0")/../lib.bash"
cat >"$d/count.py" <<'X'
import os, sys, time
n = 0
while not os.path.exists(sys.argv[1] + "/end"):
    n += 1
    os.write(1, b"line %d\n" % n)
    time.sleep(0.002)
open(sys.argv[1] + "/count", "w").write(str(n))
X
conf <<X
[program:count]
command=python3 $d/count.py $d
startsecs=0
autorestart=false
stdout_logfile=$d/count.log, /dev/stdout
stdout_logfile_maxbytes=2KB
stdout_logfile_backups=1000
X
"$SUPERVISORD" -n -c "$d/s.conf" > >(cat >"$d/out") 2>&1 &
daemons+=($!)
soon test -e "$d/count.log.2" || untried "the log does not rotate"
ends_with 0 . ctl upgrade
backups=("$d"/count.log.*)
soon test -e "$d/count.log.$((${#backups[@]} + 2))" || wrong "the log stands still after the upgrade"
touch "$d/end"
reach count EXITED
count=$(cat "$d/count")
seq -f 'line %.0f' "$count" >"$d/want"
printf '%s\n' "$d"/count.log* | sort -rV | xargs cat | cmp - "$d/want" || wrong "the files lack some of $count lines"
soon grep -qx "line $count" "$d/out" || wrong "/dev/stdout lacks the last line"
grep '^line ' "$d/out" | cmp - "$d/want" || wrong "/dev/stdout lacks some of $count lines"
right "all $count lines are in the files and on /dev/stdout"
