#!/bin/bash
# "supervisorctl restart all" ends many a deployment. It and every other start that does not name a job should only
# resume the schedule of that job, and say so.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:web]
command=sleep 100
startsecs=0
[program:bill]
command=/bin/sh -c 'echo >>$d/billed; exec sleep 100'
schedule=0 3 29 2 *
X
# resumes COMMAND...: the command resumes the schedule, and does not run the job.
resumes() {
	said=$(ctl "$@") || wrong "$* has failed: $said"
	grep -q '^bill: schedule resumed, next run' <<<"$said" || wrong "$* says: $said"
	ctl status bill | grep -q 'STOPPED .*next run' || wrong "after $*: $(ctl status bill)"
}
up
reach web RUNNING
resumes restart all
resumes restart 'b*'
for selection in all 'bill:*' 'bi*'; do
	ctl stop bill >/dev/null
	resumes start "$selection"
done
[ -e "$d/billed" ] && wrong "the job of 29 February has run"

ctl start bill >/dev/null
reach bill RUNNING
resumes restart all
grep -q 'its last run was stopped' <<<"$said" || wrong "restart all has ended a run in silence: $said"
ctl start bill >/dev/null
resumes restart --rolling all
right "the job runs only if a command names it"
