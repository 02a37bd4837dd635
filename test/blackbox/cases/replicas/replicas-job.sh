#!/bin/bash
# A job with replicas=1 runs once in the cluster, also after its node is lost. With all, it runs on every node.
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=report,sweep
[program:report]
command=$d/probe job
schedule=*/3 * * * * *
replicas=1
[program:sweep]
command=$d/probe job each
schedule=*/3 * * * * *
replicas=all
X
form
mark
await "report does not run" seen job report 5
paced report 3 || wrong "report runs more than once at a time of its schedule: on $(events job report | cut -d' ' -f4 | xargs)"
[ "$(events job sweep | cut -d' ' -f4 | sort -u | xargs)" = "n1 n2 n3" ] || wrong "sweep does not run on every node"
for _ in 1 2 3; do
	must 0 sv 1 apps
	sleep 1
done # an idle job is not degraded
n=$(events job report | tail -n 1 | cut -d' ' -f4 | tr -d n)
o=$(other "$n")
off "$n"
mark
await "report does not go on after the loss of its node" seen job report 4
paced report 3 || wrong "after the loss of n$n, report runs on several nodes"
must 0 sv "$o" stop shop:report
sleep 1
mark
sleep 7
! seen job report || wrong "report runs on $(events job report | cut -d' ' -f4 | xargs) although a user has stopped it"
now "stop shop:report has stopped sweep too" seen job sweep
once report
right "the job runs once in the cluster, moves with a loss, and stops everywhere"
