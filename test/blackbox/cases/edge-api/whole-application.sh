#!/bin/bash
# A script starts and restarts an application with rules through the device API of each node. No request may run the
# program that has no start_sequence, start a process where its rules forbid it, or repeat the migration for each node.
# needs: curl jq
. "$(dirname "$0")/../lib.bash"
nodes=2 edge=$((port + 10))
rules '<application name="shop"><programs>
<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
<program name="db"><start_sequence>2</start_sequence><identifiers>n1</identifiers></program>
<program name="web"><start_sequence>3</start_sequence></program></programs></application>'
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<-X
		[rest]
		port=127.0.0.1:$((edge + n))
		apis=device
		[device]
		allow=fleet
		lock_dir=$d/$n/locks
		[group:shop]
		programs=migrate,db,web,reindex
		$(printf '[program:%s]\ncommand=%s\nautostart=false\nautorestart=%s\nstartsecs=0\n' \
			migrate "sh -c 'echo n$n >>$d/migrations'" false db 'sleep 999' true web 'sleep 999' true \
			reindex "sh -c 'touch $d/reindexed; exec sleep 999'" true)
	X
done
cluster

post() {
	curl -sS -m 60 --fail-with-body --noproxy '*' -H 'Content-Type: application/json' -d '{"appId": "shop"}' \
		"http://127.0.0.1:$((edge + $1))$2"
}
send() { said=$(post "$@" 2>&1) || wrong "$2 on n$1 fails: $said"; }
all_see() { for n in 1 2; do at "$n" sstatus "shop:$1" | grep -qE "$2" || return 1; done; }
runs_on() { all_see "$1" "RUNNING.*\['127.0.0.1:$((port + $2))'\]"; }
# expect WHAT NODE MIGRATIONS: db runs on n1 and web on NODE, after that number of migrations.
expect() {
	soon runs_on db 1 && soon runs_on web "$2" || wrong "after $1: $(at 1 sstatus)"
	[ "$(wc -l <"$d/migrations")" = "$3" ] || wrong "after $1, the migration has run on $(xargs <"$d/migrations")"
	[ ! -e "$d/reindexed" ] || wrong "$1 has run reindex"
}
stop() {
	at 1 stop_process "shop:$1" >/dev/null
	soon all_see "$1" STOPPED || untried "$1 does not stop"
}

send 2 /v1/apps/shop/start
expect "the start on n2" 2 1
for n in 1 2; do
	send $n /v1/restart
	expect "the restart of the part on n$n" 2 1
done
stop web
send 1 /supervisor/v1/apps/shop/start
expect "the start in the fleet" 1 1
stop web
send 1 /v1/restart
expect "the restart on n1" 1 2
send 2 /v1/restart
expect "the restart on n2, which runs nothing" 1 2

# The dashboard's buttons for a group on one node follow the same rules.
dashboard() { curl -sS -m 60 --noproxy '*' "$@" "http://127.0.0.1:$((port + 1))/ui/api/jobs"; }
job_state() { dashboard | jq -er ".. | objects | select(.id == $1 and .state != \"running\") | .state"; }
press() {
	local id
	id=$(dashboard -H 'Content-Type: application/json' -d "{\"action\": \"$1\", \"target\": \"shop\", \"node\": \"$2\"}" | jq .id)
	soon job_state "$id" && [ "$(job_state "$id")" = "done" ] || wrong "$1 on $2 fails: $(dashboard)"
}
stop web
press restart_group n1
expect "Restart group on n1" 1 3
stop db
press start_group n2
expect "Start group on n2" 1 3

at 1 start shop:reindex >/dev/null
soon test -e "$d/reindexed" || untried "reindex does not start"
rm "$d/reindexed"
send 1 /v1/restart
soon test -e "$d/reindexed" || wrong "the restart does not start reindex again, although it was running"
right "the device API starts the sequence and what was running, where the rules allow it"
