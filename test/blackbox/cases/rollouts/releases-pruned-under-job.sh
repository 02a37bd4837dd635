#!/bin/bash
# A long job runs from release 1 while two more releases come, with keep=0. Its folder must stay until it has ended.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
conf <<X
[release:shop]
path=%(here)s/srv
keep=${CONTROL:-0}
[group:shop]
programs=web,report
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
[program:report]
command=sh -c "until [ -e $d/go ]; do sleep 0.2; done; cat version >$d/result"
directory=%(here)s/srv/current
schedule=0 3 29 2 *
startsecs=0
X
up
release v1
release v2
release v3
ctl deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
ctl start shop:report >/dev/null
ctl deploy shop "$d/v2" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
ctl deploy shop "$d/v3" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
sleep 2
touch "$d/go"
soon test -s "$d/result" && right "the job still had its files"
wrong "the folder of the running job was removed"
