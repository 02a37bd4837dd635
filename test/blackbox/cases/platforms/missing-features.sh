#!/bin/bash
# An emulator or a sandbox refuses several system calls. Programs should still run with the limit of open files that the
# daemon was started with, a stop should end the whole process group, and doctor should name what is missing.
. "$(dirname "$0")/../lib.bash"
cat >"$d/web" <<X
ulimit -Sn >$d/limit
sh -c 'trap "" TERM; echo \$\$ >$d/worker; exec sleep 1000' &
wait
X
conf <<X
[program:web]
command=sh $d/web
stopasgroup=true
stopwaitsecs=1
X
ulimit -Sn 1024
python3 "$(dirname "$0")/_seccomp.py" errno prctl,clone_vm,close_range,memfd_create \
	"$SUPERVISORD" -n -c "$d/s.conf" >>"$d/out" 2>&1 &
daemons+=($!)
soon is web RUNNING || timed_out "the program does not start: $(tail -n 1 "$d/out")"
soon test -s "$d/worker"
[ "$(cat "$d/limit")" = 1024 ] || wrong "the program may open $(cat "$d/limit") files, not 1024"
ctl stop web >/dev/null
grep -qs '^State:.[RS]' "/proc/$(cat "$d/worker")/status" && wrong "a process of the group has survived the stop"
report=$(ctl doctor)
for missing in subreaper clone memfd_create; do
	[[ $report == *"$missing"* ]] || wrong "doctor does not name $missing: $report"
done
right "the program runs and stops, and doctor names the missing features"
