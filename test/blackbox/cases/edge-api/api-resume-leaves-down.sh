#!/bin/bash
# The agent API suspends a service on a node and makes it active again, and then registers the node anew. Each time, the process that may
# run only there should come back, although another process of the application runs elsewhere.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
rules "<application name='site'><start_sequence>1</start_sequence><programs>
<program name='db'><identifiers>n2</identifiers><start_sequence>1</start_sequence></program>
<program name='camera'><identifiers>n1</identifiers><start_sequence>2</start_sequence></program></programs></application>"
for n in 1 2; do
	member $n "rules_files=$d/rules.xml" <<<"[rest:agent]
port=127.0.0.1:$((port + 10 + n))
apis=agent
[group:site]
programs=db,camera
[program:db]
command=$d/probe
autostart=false
[program:camera]
command=$d/probe
autostart=false"
done
agent() { curl -sS --fail-with-body --noproxy '*' -m 60 -u ops:case-password -X "$1" -d "$3" "http://127.0.0.1:$((port + 11))$2"; }
turn() { agent POST /service/configstate "{\"url\": \"site\", \"org\": \"supvisors\", \"configstate\": \"$1\"}"; }
form
await "camera does not run" on camera n1
complete
must 0 turn suspended
await "the suspension has not stopped camera" on camera ""
must 0 turn active
await "the service is active again, but camera stays down" on camera n1
complete
must 0 agent DELETE /node
await "the unregistration has not stopped camera" on camera ""
must 0 agent POST /node '{"id": "n1", "organization": "supvisors", "token": "the-secret-of-this-case"}'
must 0 agent PUT /node/configstate '{"state": "configured"}'
await "the node is registered again, but camera stays down" on camera n1
once
right "camera is back"
