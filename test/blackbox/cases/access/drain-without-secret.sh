#!/bin/bash
# A cluster has users but no secret, so its nodes refuse most orders of each other. An admin drains the node that she
# has logged in to. Its program should move. A second copy on a listed node should be stopped as the strategy says.
# needs: curl
. "$(dirname "$0")/../lib.bash"
port=33274 nodes=2 as='-u ann -p secret'
rules '<application name="db"><start_sequence>1</start_sequence><programs><program name="db">
<identifiers>n2,n1</identifiers><start_sequence>1</start_sequence></program></programs></application>'
for i in 1 2; do
	node $i "rules_files=$d/rules.xml"$'\nconciliation_strategy=INFANTICIDE' <<'X'
[user:ann]
password=secret
role=admin
[program:db]
command=sleep 1000
autostart=false
startsecs=0
X
done
runs_on() { at "$1" pid db | grep -qE '^[1-9][0-9]*$'; }
only_on_n1() { runs_on 1 && ! runs_on 2; }
cluster
soon runs_on 2 || untried "db does not run on n2"

said=$(timeout 30 "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 2))" -u ann -p secret drain n2 2>&1) || wrong "drain: $said"
soon only_on_n1 || timed_out "db has not moved to n1: $said"

at 2 undrain n2 >/dev/null
curl -sS --fail -u ann:secret -X POST "http://127.0.0.1:$((port + 2))/supervisor/startProcess/db?wait=false" >/dev/null
soon grep -q CONCILIATION "$d/1/d.log" || untried "there was no conflict"
soon only_on_n1 || wrong "db runs twice"
right "db has moved, and its second copy was stopped"
