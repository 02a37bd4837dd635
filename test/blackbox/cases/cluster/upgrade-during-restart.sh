#!/bin/bash
# A node is upgraded in place while it serves the restart of an application, whose migration is running. The client must not
# repeat the restart, because that would kill the migration.
. "$(dirname "$0")/../lib.bash"
port=41890 nodes=1
rules '<application name="shop"><start_sequence>1</start_sequence><programs>
	<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
	<program name="web"><start_sequence>2</start_sequence></program></programs></application>'
node 1 "rules_files=$d/rules.xml" <<X
[program:migrate]
command=sh -c "echo begins >>$d/runs && sleep 3 && echo ends >>$d/runs"
autostart=false
autorestart=false
startsecs=0
[program:web]
command=sleep 1000
autostart=false
[group:shop]
programs=migrate,web
X
cluster
soon eval 'at 1 status shop:web | grep -q RUNNING' || untried "shop does not start"

upgrade_during() {
	soon settled || untried "the sequence does not end"
	rm "$d/runs"
	at 1 "$@" >"$d/said" &
	local client=$!
	soon test -s "$d/runs" || untried "$1 does not run the migration: $(cat "$d/said")"
	said=$(at 1 upgrade) || wrong "the upgrade fails during $1: $said"
	wait $client || wrong "$1 fails: $(cat "$d/said")"
	[ "$(xargs <"$d/runs")" = "begins ends" ] || wrong "during $1, the migration $(xargs <"$d/runs")"
	at 1 status shop:web | grep -q RUNNING || wrong "web does not run after $1"
}
upgrade_during restart_application CONFIG shop
upgrade_during restart 'shop:*'
right "each restart has run the migration once, and to its end"
