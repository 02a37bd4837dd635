#!/bin/bash
# A broken rules file at an update: the old rules go on, and the log must not say that no application is managed.
# needs: curl
. "$(dirname "$0")/../lib.bash"
port=41350 nodes=1
echo "<root><application name='app'><start_sequence>1</start_sequence></application></root>" >"$d/rules.xml"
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
[rest:ops]
port=127.0.0.1:41361
apis=device
X
sed -i /^supvisors_list=/d "$d/1/s.conf"
cluster
echo "<root><application" >"$d/rules.xml"
curl -s -X POST http://127.0.0.1:41361/v1/update
sleep 1
managed=$(at 1 application_rules app | awk '$1=="app"{print $2}')
[ "$managed" = True ] || wrong "the old rules are gone: managed is '$managed'"
grep -q 'no application is managed' "$d/1/d.log" && wrong "the log says 'no application is managed', but app is managed still"
right "the old rules still apply"
