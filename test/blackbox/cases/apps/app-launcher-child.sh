#!/bin/bash
# Like npm start, the command is a launcher whose child is the server. A deploy must replace the server, and undeploy must end it.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for v in v1 v2; do
	app $v <<X
[app:shop]
[program:web]
command=./bin/start
port=$((port + 10))
ready_check=http://127.0.0.1:%(port)d/
X
	script $v/bin/start "./bin/web delay=4 listen=\$PORT"$'\nexit $?'
done
bare
must 0 ship 1 v1
ship 1 v2 >/dev/null 2>&1
status=$?
page=$(get port+10 /)
[ "$status $page" = "0 web_0 v2" ] || wrong "the deploy of v2 ends with $status, and the port answers '$page'"
must 0 sv 1 undeploy shop --yes
await "the server outlives undeploy" named web ""
right "the launcher's child is replaced and ended with it"
