#!/bin/bash
# A node without a replica has the result of each command when it ends. It keeps its routes while its daemon restarts.
# needs: root curl openssl jq ss
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
gates ''
form
version v1 '' nodes=n2
must 0 ship 2 v1 --soak 0
expect "after the deploy" 'v1 n2 200' ask 1 /
must 0 sv 2 stop shop:web
expect "after the stop" ' 503' ask 1 / -m 30
must 0 sv 2 start shop:web
expect "after the start" 'v1 n2 200' ask 1 /

traffic 1
for event in reload upgrade crash; do
	before=$(ingress_of 1)
	if [ $event = crash ]; then
		kill -9 "$(daemon 1)"
		wait "$(daemon 1)" 2>/dev/null
		boot 1
	else
		must 0 sock 1 $event
	fi
	await "$event: the daemon does not take its ingress over" has_new_ingress 1 "$before"
	complete
	clean $event
done
calm

domain=http://www.example.test version v2 '' nodes=n2
must 0 ship 2 v2 --soak 0
expect "the former name" ' 404' ask 1 /
host=www.example.test expect "the new name" 'v2 n2 200' ask 1 /
right "the routes follow each command, and $(wc -l <answers) requests passed a reload, an upgrade and a crash"
