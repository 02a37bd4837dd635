#!/bin/bash
# A managed program runs on n1 and has written a line. "logs shop:db" at n2 must show the line, or say where the program
# runs.
# CONTROL=1 asks n1.
. "$(dirname "$0")/../lib.bash"
port=31150 nodes=2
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
soon eval 'at 1 logs shop:db | grep "db is up"' || untried "db does not run on n1"
where=2
[ "$CONTROL" ] && where=1
said=$(at $where logs shop:db)
status=$?
grep -qE 'db is up|n1|--nodes' <<<"$said" || wrong "logs of a program that runs on another node ends with $status and prints: [$said]"
right "it prints: $said"
