#!/bin/bash
# The dashboard asks before "Shut down" of a node, and lists what becomes of each process. shop:db will start on the
# other node, so the list should say that.
# needs: curl
. "$(dirname "$0")/../lib.bash"
port=41539 nodes=2
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='db'><identifiers>n2,n1</identifiers>
<start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>"
for n in 1 2; do node $n "rules_files=$d/rules.xml" <<<$'[group:shop]\nprograms=db\n[program:db]\ncommand=sleep 1000\nautostart=false'; done
cluster
soon eval 'at 1 sstatus | grep "db .*RUNNING.*41541"' || untried "db does not run on n2"
ask() { curl -s -H 'Content-Type: application/json' -d "$2" "http://127.0.0.1:41540/ui/api/$1"; }
told=$(ask forecast '[{"action":"shutdown_node","node":"127.0.0.1:41541"}]')
ask jobs '{"action":"shutdown_node","node":"127.0.0.1:41541"}' >/dev/null
soon eval 'at 1 sstatus | grep "db .*RUNNING.*41540"' || untried "db does not start on n1"
python3 -c 'import json,sys; sys.exit(not any(p["process"] == "shop:db" and p["node"] == "127.0.0.1:41540" for p in json.load(sys.stdin)["starts"]))' <<<"$told" &&
	right "the list says that shop:db starts on n1"
wrong "shop:db started on n1, and the list before said: $told"
