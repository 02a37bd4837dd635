#!/bin/bash
# A job of a set is paused on every node, and the next set gives it replicas=1. It must stay paused, and the plan must say
# so. A second job is paused on only one node. It must run, and apply must not say that it stays stopped.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=46340 nodes=2
for n in 1 2; do fleet_node $n </dev/null; done
mkdir "$d/set"
write_set() {
	printf '[program:%s]\ncommand=touch %s\nschedule=* * * * * *\n%s\n' purge "$d/purged" "$1" sweep "$d/swept" "$1" >"$d/set/a.conf"
}
write_set 'nodes=*'
cluster
ends_with 0 'set 1 is in use' at 1 apply --yes --soak 0 "$d/set"
soon test -e "$d/purged" || untried "the job does not run"
ends_with 0 '' at 1 stop --nodes all purge
ends_with 0 '' at 1 stop --nodes n1 sweep
rm "$d/purged"
write_set replicas=1
ends_with 0 'purge was stopped, and stays stopped' at 1 apply --yes --soak 0 "$d/set"
grep 'sweep.*stays stopped' <<<"$said" && wrong "apply says that sweep stays stopped"
rm -f "$d/swept"
soon test -e "$d/swept" || wrong "the job that was paused on one node does not run"
soon 3 test -e "$d/purged" && wrong "the paused job runs again"
at 1 doctor | grep purge && wrong "doctor reports the paused job"
right "the job stays paused"
