#!/bin/bash
# A standalone daemon is killed after "stop all". Its successor starts nothing, not even after a user has started one
# program. A reload then ends the stop.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
members <<X
[program:web]
command=$d/probe
replicas=2
[program:agent]
command=$d/probe each
[program:other]
command=$d/probe each
[program:rotate]
command=$d/probe job
schedule=* * * * * *
X
form
await "the case could not be tried: web does not run" runs web 2
await "the case could not be tried: the job does not run" seen job rotate
# stays_down PROBLEM ends the case if a program starts or a job runs soon.
stays_down() {
	sleep 2 # A run may have begun before the stop.
	mark
	! soon 8 seen 'begin|job' || wrong "$1: $(events 'begin|job' | paste -sd,)"
}
must 0 sv 1 stop all
off 1
form
stays_down "the crash has ended stop all"
must 0 sv 1 start agent
await "agent does not start" on agent n1
stays_down "the start of agent has ended stop all"
now "something else runs" test "$(live | wc -l)" = 1
must 0 sv 1 reload
await "the replicas do not return after a reload" runs web 2
await "the job does not return after a reload" seen job rotate
await "the plain program does not return after a reload" on other n1
right "stop all holds through a crash, and ends with a reload"
