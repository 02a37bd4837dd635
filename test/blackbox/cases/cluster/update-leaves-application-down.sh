#!/bin/bash
# The command of one program of a managed application changes: after supervisorctl update what ran must run again.
. "$(dirname "$0")/../lib.bash"
port=41350 nodes=1
echo "<root><application name='app'><start_sequence>1</start_sequence><programs><program><start_sequence>1</start_sequence></program><program name='web'><start_sequence>1</start_sequence></program><program name='db'><start_sequence>1</start_sequence></program></programs></application></root>" | sed 's#<program><start_sequence>1</start_sequence></program>##' >"$d/rules.xml"
node 1 "rules_files=$d/rules.xml" <<'X'
[program:web]
command=sleep 1000
autostart=false
startsecs=0
[program:db]
command=sleep 1001
autostart=false
startsecs=0
[group:app]
programs=web,db
X
sed -i /^supvisors_list=/d "$d/1/s.conf"
cluster
soon eval 'at 1 sstatus | grep "db .*RUNNING" && settled' || untried "db does not run"
sed -i 's/sleep 1000/sleep 1002/' "$d/1/s.conf"
ends_with 0 'app: stopped.app: updated process group' at 1 update
both_run() { [ "$(at 1 sstatus | grep -c RUNNING)" = 2 ]; }
soon both_run || wrong "after the update, the programs are: $(at 1 status | xargs)"
right "both programs run again"
