#!/bin/bash
# A job with overlap=allow has several runs at once. Each run should be logged, recorded and notified, survive an
# upgrade, and be found after the daemon was killed. A stop should end all runs, with their process groups.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/runs"
cat >"$d/job" <<X
#!/bin/sh
trap 'exit 3' USR1
echo "run \$\$"
sh -c 'trap "" TERM; touch $d/runs/\$\$; exec sleep 1000' &
wait
X
chmod +x "$d/job"
conf <<X
[program:job]
command=$d/job
schedule=@every 1s
overlap=allow
stopasgroup=true
stopwaitsecs=1
stdout_logfile=$d/job.log
[notify:file]
command=/bin/sh -c 'cat >>$d/notified'
gather=0
X
has_runs() { [ "$(find "$d/runs" -type f | wc -l)" -ge "$1" ]; }
shows_runs() { ctl status job | grep -qE 'RUNNING .*, [0-9]+ runs'; }
has_history() { ctl history job | grep -q "$1"; }
any_lives() {
	for file in "$d"/runs/*; do
		grep -qs . "/proc/${file##*/}/cmdline" && return 0
	done
	return 1
}

up
soon has_runs 3 || timed_out "the runs do not overlap: $(ctl status job)"
soon shows_runs || timed_out "status does not count the runs: $(ctl status job)"
ctl why job | grep -q 'runs are in progress' || wrong "why does not count the runs: $(ctl why job)"
ctl upgrade >/dev/null || wrong "the upgrade has failed"
soon shows_runs || wrong "the upgrade has lost runs: $(ctl status job)"
ctl stop job >/dev/null
any_lives && wrong "a process of a run has survived the stop"

rm "$d"/runs/*
ctl clear job >/dev/null
ctl start job >/dev/null
soon has_runs 3 || timed_out "the runs do not overlap after a start: $(ctl status job)"
soon awk 'END { exit NR < 2 }' "$d/job.log"
second=$(sed -n '2s/run //p' "$d/job.log")
[ "$second" ] || wrong "the second run is not in the log"
kill -USR1 "$second"
soon has_history "pid $second, exit status 3" || timed_out "the history lacks the failed run: $(ctl history job)"
soon grep -qs 'exit status 3' "$d/notified" || timed_out "the failed run was not notified"

kill -KILL "$(ctl pid)"
rm "$d/job" # No further run starts.
up
soon eval '! any_lives' || wrong "runs of the killed daemon go on"
right "each run was recorded and stopped"
