#!/bin/bash
# Three replicas on two nodes and a plain program watch one file, which gets a typo. Only one replica may go down. When
# the file is corrected, all must run with it.
. "$(dirname "$0")/../lib.bash"
port=41370 nodes=2
echo 'valid 1' >"$d/settings"
for i in 1 2; do
	node "$i" <<-X
		[program-default]
		command=sh -c 'grep valid $d/settings >$d/loaded.%(program_name)s.\$\$ && echo ready && exec sleep 1000'
		restart_on_change=$d/settings
		ready_check=log:ready
		startretries=0
		[program:web]
		replicas=3
		[program:relay]
	X
done
# count PROGRAM VERSION prints how many living processes have loaded that version of the file.
count() {
	local file
	for file in "$d/loaded.$1".*; do
		grep -q "valid $2" "$file" && kill -0 "${file##*.}" && echo
	done 2>/dev/null | wc -l
}
runs() { [ "$(count "$1" "$2")" = "$3" ]; }
has_outage() { [ "$(count web 1)" -lt 2 ]; }
is_fatal() { at 1 status relay | grep -q FATAL; }
cluster
soon runs web 1 3 || untried "the replicas do not run"
echo typo >"$d/settings"
soon runs web 1 2 || wrong "the change has not stopped exactly one replica, but left $(count web 1)"
soon is_fatal || untried "relay has not failed"
soon 4 has_outage && wrong "the typo has left only $(count web 1) replicas"
echo 'valid 2' >"$d/settings"
soon runs relay 2 2 || wrong "the corrected file has not started relay"
soon runs web 2 3 || wrong "only $(count web 2) replicas run with the corrected file"
right "a typo has cost one replica, and its correction has reached all programs"
