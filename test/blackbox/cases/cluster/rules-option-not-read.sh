#!/bin/bash
# A user adds rules_files= to [rpcinterface:supvisors] and runs "supervisorctl update". Both plan and doctor should say
# that this option needs a restart of the daemon.
. "$(dirname "$0")/../lib.bash"
port=41538 nodes=1
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program name='db'><start_sequence>1</start_sequence></program></programs></application>"
programs=$'[group:shop]\nprograms=db\n[program:db]\ncommand=sleep 1000\nautostart=false'
node 1 <<<"$programs"
cluster
node 1 "rules_files=$d/rules.xml" <<<"$programs"
ends_with 0 'after a reload \[rpcinterface:supvisors\]: rules_files' at 1 plan
ends_with 0 '^$' at 1 update
ends_with 0 'Rules applied: True' at 1 reread_rules
ends_with 1 'rules_files of \[rpcinterface:supvisors\] was changed, and takes effect after a restart' at 1 doctor
right "plan and doctor say that rules_files needs a restart"
