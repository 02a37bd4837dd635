#!/bin/bash
# db needs a mount on its host. It is stopped on n1, while web serves there. "start all" on n2 must not start db without
# its mount. With CONTROL=1, the user names db.
. "$(dirname "$0")/../lib.bash"
nodes=2
. "$(dirname "$0")/../apps.bash"
rules '<application name="shop"><start_sequence>1</start_sequence><programs>
	<program name="mount"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><step_scope>HOST</step_scope></program>
	<program name="db"><start_sequence>2</start_sequence></program>
	<program name="web"><identifiers>n1</identifiers><start_sequence>3</start_sequence></program></programs></application>'
members "rules_files=$d/rules.xml" <<X
[program:mount]
command=$d/probe job=1 each
autostart=false
autorestart=false
startsecs=0
[program:db]
command=$d/probe
autostart=false
[program:web]
command=$d/probe
autostart=false
[group:shop]
programs=mount,db,web
X
form
await "web does not start" on web n1
sleep 3
on db n1 || untried "db is not on n1"
must 0 sv 1 stop shop:db
mark
name=all
[ -z "$CONTROL" ] || name=shop:db
said=$(sv 2 start $name 2>&1)
await "db does not start: $said" on db n2
events job mount | grep -q ' n2 ' || wrong "db runs on n2, where its mount never ran; start said: $(xargs <<<"$said")"
right "the mount ran on n2"
