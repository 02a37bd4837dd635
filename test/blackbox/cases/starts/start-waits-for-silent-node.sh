#!/bin/bash
# The host of an application with rules has just lost its power, and the rules have no failover. If "start shop" ends
# with 0, web must run. With CONTROL=1, the host is alive.
. "$(dirname "$0")/../lib.bash"
nodes=3
. "$(dirname "$0")/../apps.bash"
rules '<application name="shop"><start_sequence>1</start_sequence><programs><program name="web"><identifiers>n3,n2</identifiers>
	<start_sequence>1</start_sequence><required>true</required></program></programs></application>'
members "rules_files=$d/rules.xml" <<X
[program:web]
command=$d/probe
autostart=false
[group:shop]
programs=web
X
form
await "web does not start on n3" on web n3
sleep 3
[ -n "$CONTROL" ] || {
	kill -STOP "$(daemon 3)"
	kill -9 "$(pid_of web)"
}
said=$(sv 1 start shop 2>&1)
status=$?
[ $status != 0 ] || soon 20 named web web
isRight=$?
[ -n "$CONTROL" ] || off 3
[ $isRight = 0 ] || wrong "start ended with 0 and said '$said', but web runs nowhere, also 20 s later"
right "start ended with $status, and web runs $(live web | wc -l) times"
