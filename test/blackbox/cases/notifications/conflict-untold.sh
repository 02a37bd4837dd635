#!/bin/bash
# A managed program runs twice, and the cluster waits for a user. A [notify:x] with the default occasions must tell
# somebody.
# CONTROL=1 kills n2 instead, which is told.
. "$(dirname "$0")/../lib.bash"
port=31160 nodes=2
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='db'><start_sequence>1</start_sequence></program></programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<X
[group:shop]
programs=db
[program:db]
command=sh -c "echo db is up; exec sleep 1000"
autostart=false
[notify:ops]
url=http://127.0.0.1:31169/
gather=1
X
done
receiver 31169
cluster
soon eval 'at 1 status shop:db | grep RUNNING' || untried "db does not run on n1"
if [ "$CONTROL" ]; then kill -9 "$node2"; else
	python3 -c "import xmlrpc.client as x; x.ServerProxy('http://127.0.0.1:$((port + 2))').supervisor.startProcess('shop:db')" 2>/dev/null
	soon eval 'at 1 sstate | grep CONCILIATION' || wrong "the cluster does not wait in CONCILIATION"
fi
message='shop:db: it runs more than once: on n1, n2'
[ -z "$CONTROL" ] || message='n2.* lost'
soon grep -q "$message" "$d/told" || timed_out "the webhook did not get '$message', but: $(cat "$d/told")"
right "told: $(head -n 1 "$d/told")"
