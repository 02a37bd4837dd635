#!/bin/bash
# One program leaks processes until the daemon's user is at its limit, while logs are compressed and an operator looks at
# the node. The daemon should survive, as Supervisor does, and so should the other programs.
# needs: root perl prlimit setpriv
. "$(dirname "$0")/../lib.bash"
uid=$((40000 + RANDOM % 20000))
conf <<X
[program:worker]
command=perl -e "while (syswrite STDOUT, (q(x) x 99 . qq(\\n)) x 50) { select undef, undef, undef, 0.1 }"
numprocs=5
process_name=w%(process_num)d
startsecs=0
stdout_logfile=$d/w%(process_num)d.log
stdout_logfile_maxbytes=20KB
log_compress=true
[program:leak]
command=perl -e "while (\$n < 300) { \$p = fork; if (\$p) { \$n++ } elsif (defined \$p) { last } else { open F, q(>), q($d/full); select undef, undef, undef, 0.01 } } sleep 100"
autostart=false
startsecs=0
X
cp "$SUPERVISORD" "$d/supvisors"
chown -R $uid "$d"
prlimit --nproc=200:200 setpriv --reuid=$uid --regid=$uid --clear-groups "$d/supvisors" -n -c "$d/s.conf" >>"$d/out" 2>&1 &
pid=$!
daemons+=("$pid")
reach worker:w4 RUNNING
before=$(ctl pid worker:w0)
ctl start leak >/dev/null
soon test -e "$d/full" || untried "the program does not reach the limit"
for _ in {1..6}; do
	clients=()
	for command in status doctor history logs; do
		ctl $command >/dev/null &
		clients+=($!)
	done
	wait "${clients[@]}"
	sleep 0.3
	answers || wrong "the daemon has died: $(grep -a -m1 -E 'runtime:|fatal error' "$d/out")"
done
[ "$(ctl pid worker:w0)" = "$before" ] || wrong "a worker was restarted or lost: $(ctl status worker:w0)"
right "the daemon and the workers have survived"
