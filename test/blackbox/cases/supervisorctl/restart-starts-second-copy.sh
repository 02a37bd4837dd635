#!/bin/bash
# A managed program runs once, on n1. The user is connected to n2 and types "restart shop:db". Restarting it where it
# runs, or a refusal, is right. A second copy is not. CONTROL=1 types the command at n1.
. "$(dirname "$0")/../lib.bash"
port=31130 nodes=2
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='db'><start_sequence>1</start_sequence></program></programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<X
[group:shop]
programs=db
[program:db]
command=sh -c "echo db is up; exec sleep 1000"
autostart=false

X
done
cluster
soon eval 'at 1 status shop:db | grep RUNNING' || untried "db does not run on n1"
where=2
[ "$CONTROL" ] && where=1
said=$(at $where restart shop:db)
status=$?
sleep 6
copies=$({
	at 1 status shop:db
	at 2 status shop:db
} | grep -c ' RUNNING ')
[ "$copies" = 1 ] || wrong "after restart (status $status) db runs $copies times; it said: $(tr '\n' '|' <<<"$said")"
right "db runs once after: $(tr '\n' '|' <<<"$said")"
