#!/bin/bash
# A set removes databases together with the workers that depend on them. Each worker must stop before its database,
# whether the two have replicas or not, and on whichever nodes they run.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
script "$d/db" "trap 'echo db >>$d/flags/\$1; exit' TERM; echo ready; while :; do sleep 0.05; done"
script "$d/worker" "trap 'sleep 0.5; echo worker >>$d/flags/\$1; exit' TERM; echo ready; while :; do sleep 0.05; done"
# pair NAME DB_OPTIONS WORKER_OPTIONS prints two sections. Spaces separate the options.
pair() {
	printf '%s\n' "[program:$1_db]" "command=$d/db $1" ready_check=log:ready "${2// /$'\n'}"
	printf '%s\n' "[program:$1_worker]" "command=$d/worker $1" ready_check=log:ready "depends_on=$1_db" "${3// /$'\n'}"
}
bare
mkdir "$d/set"
printf '%s\n' '[program:stays]' 'command=sleep 1000' startsecs=0 >"$d/set/stays.conf"
{
	pair far 'replicas=1 nodes=n1' 'replicas=1 nodes=n2'
	pair near 'replicas=1 nodes=n2' 'replicas=1 nodes=n2'
	pair plain nodes=n1 nodes=n2
	pair mixed nodes=n1 'replicas=1 nodes=n1'
	pair spread nodes=n1 'replicas=1 nodes=n2'
	pair grouped nodes=n2 nodes=n2
	printf '%s\n' '[group:shop]' programs=grouped_db,grouped_worker,stays
} >"$d/set/pairs.conf"
must 0 sv 1 apply --yes --soak 0 "$d/set"
printf '%s\n' '[group:shop]' programs=stays >"$d/set/pairs.conf"
must 0 sv 1 apply --yes --soak 0 "$d/set"
is_logged() { [ "$(wc -l <"$d/flags/$1")" = 2 ]; }
for name in far near plain mixed spread grouped; do
	await "apply does not stop both programs of $name" is_logged $name
	[ "$(xargs <"$d/flags/$name")" = 'worker db' ] || wrong "apply has stopped the database of $name first"
done
right "apply removes each worker before its database"
