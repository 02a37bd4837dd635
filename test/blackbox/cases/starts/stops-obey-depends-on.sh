#!/bin/bash
# A worker needs its database while it stops. Each command must stop the worker first, whether the two have replicas or
# not, and on whichever nodes they run.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
script "$d/db" "trap 'echo db >>$d/flags/\$1; exit' TERM; echo ready; while :; do sleep 0.05; done"
script "$d/worker" "trap 'sleep 0.3; echo worker >>$d/flags/\$1; exit' TERM; echo ready; while :; do sleep 0.05; done"
# program GROUP db|worker [OPTIONS] prints a section. Spaces separate the options.
program() {
	printf '%s\n' "[program:$1_$2]" "command=$d/$2 $1" ready_check=log:ready "${3// /$'\n'}"
	[ "$2" = db ] || echo "depends_on=$1_db"
}
group() { printf '%s\n' "[group:$1]" "programs=$1_db,$1_worker"; }
pair() { program "$1" db "$2" && program "$1" worker "$3" && group "$1"; }
shared() {
	pair far 'replicas=1 nodes=n1' 'replicas=1 nodes=n2'
	program across db 'replicas=1 nodes=n2'
}
{ shared && pair plain && pair up '' 'replicas=1 nodes=n1' && pair down 'replicas=1 nodes=n1' && program across worker; } | member 1
shared | member 2
form
all_run() { [ "$({ sock 1 status && sock 2 status; } | awk '$2 == "RUNNING" {print $1}' | sort -u | wc -l)" = 10 ]; }
is_logged() { [ "$(wc -l <"$d/flags/$1")" = 2 ]; }
# obeys GROUPS COMMAND... requires that the command stops the worker of each group before its database.
obeys() {
	await "the programs do not run before ${*:2}" all_run
	for name in $1; do rm -f "$d/flags/$name"; done
	must 0 sv 1 "${@:2}"
	for name in $1; do
		await "${*:2} does not stop both programs of $name" is_logged "$name"
		[ "$(xargs <"$d/flags/$name")" = 'worker db' ] || wrong "${*:2} has stopped the database of $name first"
	done
}
for name in far up down; do
	obeys "$name" stop "$name:*"
	must 0 sv 1 start "$name:*"
	obeys "$name" restart "$name:*"
done
obeys 'plain across' stop plain:plain_db across_db plain:plain_worker across_worker
must 0 sv 1 start 'plain:*' across_db across_worker
obeys 'plain up down' restart all
obeys 'far plain up down across' sshutdown
right "each command stops the worker before its database"
