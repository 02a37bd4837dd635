#!/bin/bash
# A user adds rules_files= to [rpcinterface:supvisors] and runs "supervisorctl update". The rules should apply, or
# update, plan or doctor should say that this option needs a restart of the daemon.
. "$(dirname "$0")/../lib.bash"
port=41538 nodes=1
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='db'><start_sequence>1</start_sequence></program></programs></application>"
programs=$'[group:shop]\nprograms=db\n[program:db]\ncommand=sleep 1000\nautostart=false'
node 1 <<<"$programs"
cluster
node 1 "rules_files=$d/rules.xml" <<<"$programs"
said=$(
	at 1 plan
	at 1 update
	at 1 reread_rules
	at 1 doctor
)
grep -qE 'rules_files|restart|reload' <<<"$said" && right "$(grep -E 'rules_files|restart|reload' <<<"$said" | head -n 1)"
at 1 application_rules shop | grep -qi 'true' && right "the rules apply"
wrong "the rules do not apply, and the commands say: $(tr -s ' \n' ' ' <<<"$said")"
