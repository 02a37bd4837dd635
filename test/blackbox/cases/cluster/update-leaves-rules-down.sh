#!/bin/bash
# A script updates a changed group by XML-RPC, as Supervisor's own client does: reloadConfig, stopProcessGroup, removeProcessGroup and
# addProcessGroup. The rules say that the program should run, so it must run again.
. "$(dirname "$0")/../lib.bash"
port=41830 nodes=2
rules '<application name="mailer"><start_sequence>1</start_sequence><programs>
	<program name="mailer"><start_sequence>1</start_sequence><required>true</required></program></programs></application>'
for n in 1 2; do printf '[program:mailer]\ncommand=sleep 1000\nautostart=false\n' | node $n "rules_files=$d/rules.xml"; done
runs() { at 1 sstatus | grep -q 'mailer .*RUNNING'; }
cluster
soon runs || untried "mailer does not start"
sed -i 's/sleep 1000/sleep 2000/' "$d"/[12]/s.conf
for n in 1 2; do
	python3 - $((port + n)) <<-'X' || wrong "the update of n$n fails"
		import sys, xmlrpc.client
		node = xmlrpc.client.ServerProxy('http://127.0.0.1:' + sys.argv[1]).supervisor
		for group in node.reloadConfig()[0][1]:
		    node.stopProcessGroup(group)
		    node.removeProcessGroup(group)
		    node.addProcessGroup(group)
	X
done
soon runs && right "mailer runs again after the update"
wrong "mailer stays down after the update, and doctor says: $(at 1 doctor | head -n 1)"
