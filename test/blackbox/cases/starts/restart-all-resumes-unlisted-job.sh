#!/bin/bash
# A cluster has a job with replicas=1, and a program with rules on n1. On a host that lists neither, "restart all" and
# "start all" must resume the job that "stop all" has paused. They must leave it paused if a user has named it.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44150 nodes=3
rules "$(application shop 1 "$(optional db 1 n1)")"
configure <<X
$(group shop db)
[program:backup]
command=sh -c "echo run >>$d/events"
replicas=1
schedule=0 3 29 2 *
X
cluster
await_running shop:db

is_scheduled() { at "$1" status --nodes all | grep -q 'backup.*next run'; }
is_paused() { ! is_scheduled "$1"; }
soon is_scheduled 1 || untried "the job gets no schedule: $(at 1 status --nodes all)"
n=2
at 2 status | grep -q backup && n=3
resumes() {
	ends_with 0 'backup.*schedule resumed' at "$n" "$@"
	soon is_scheduled "$n" || wrong "after $* on n$n, the job stays paused"
}
resumes restart all
ends_with 0 '' at "$n" stop all
resumes start all
ends_with 0 '' at "$n" stop all
resumes restart --rolling all

ends_with 0 '' at "$n" stop all
ends_with 0 '' at 1 stop all
ends_with 0 '' at 1 start shop:db
await_running shop:db
shut_down "$n"
start "$n"
soon settled || untried "n$n does not return"
await_running shop:db
ends_with 0 '' at "$n" start all
soon is_scheduled "$n" || wrong "after a reboot, start all leaves the job paused"

n=2
at 2 status | grep -q backup && n=3
ends_with 0 '' at "$n" stop backup
soon is_paused "$n" || untried "the job is not paused"
ends_with 0 '' at "$n" restart all
soon 3 is_scheduled "$n" && wrong "restart all has resumed a job that was paused by name"
happened run && wrong "the job has run"
right "the job resumes unless a user has named it"
