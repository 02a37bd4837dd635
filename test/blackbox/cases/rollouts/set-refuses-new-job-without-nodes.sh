#!/bin/bash
# A set adds a job without replicas or nodes. The plan and apply must refuse it and name the lines to add, but only if the
# job is new to a cluster of several nodes, and never in a rollback.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=48720 nodes=2
for n in 1 2; do fleet_node $n </dev/null; done
mkdir "$d/set"
job() { printf '%s\n' "[program:$1]" command=true 'schedule=0 3 29 2 *' "${@:2}" >"$d/set/a.conf"; }
applies() { ends_with 0 'is in use' at 1 apply --yes --soak 0 "$@"; }
refusal='n1, n2: a.conf:1: .program:invoices.: the new job would run once on every node: add replicas=1 .*replicas=all .*nodes='
cluster
job invoices
ends_with 1 "$refusal" at 1 apply --plan "$d/set"
ends_with 1 "$refusal" at 2 apply --yes --soak 0 "$d/set"
at 1 status | grep invoices && wrong "the refused job exists"
lone_rule invoices >"$d/set/rules.xml"
ends_with 1 'the new job .*QUORUM' at 1 apply --plan "$d/set"
lone_rule invoices '<partition_policy>QUORUM</partition_policy>' >"$d/set/rules.xml"
ends_with 3 'invoices +new' at 1 apply --plan "$d/set"
rm "$d/set/rules.xml"
for line in replicas=1 replicas=all nodes=n2 autorestart=true; do
	job invoices "$line"
	ends_with 3 'invoices.* new' at 1 apply --plan "$d/set"
done

job invoices 'nodes=*'
applies "$d/set"
job invoices # The job is in use now.
applies "$d/set"
job sweep replicas=all
applies "$d/set"
applies --back
job sweep replicas=all
applies "$d/set"
job invoices # These are the files of an earlier set.
applies "$d/set"

kill "$node2" && wait "$node2"
soon eval 'at 1 nodes | grep -q "^n2 *STOPPED"' || untried "n1 misses the shutdown"
job reminders
ends_with 1 'the new job' at 1 apply --plan --without-missing "$d/set"

kill "$node1" && wait "$node1"
port=48730 nodes=1
rm -r "$d/1"
fleet_node 1 </dev/null
cluster
applies "$d/set"
right "only a new job for several nodes is refused"
