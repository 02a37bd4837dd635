#!/bin/bash
# After a change of the rules file, supervisorctl update must apply it.
. "$(dirname "$0")/../lib.bash"
port=41350 nodes=1
rules() { echo "<root><application name='app'><programs><program name='web'><expected_loading>$1</expected_loading></program></programs></application></root>" >"$d/rules.xml"; }
rules 10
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
rules 20
ends_with 0 'No config updates to processes' at 1 reread
ends_with 0 '^$' at 1 update
soon eval 'at 1 process_rules app:web | grep 20%' || wrong "the old rules still apply"
right "the new rules apply"
