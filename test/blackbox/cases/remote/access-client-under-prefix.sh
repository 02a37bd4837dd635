#!/bin/bash
# The node is behind a proxy under a path prefix. Each form of -s must serve all commands.
# needs: root unshare ip jq curl nginx
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
host 1
guarded 1
boot 1
running 1
nginx_with 34910 "location /node1/ { proxy_pass http://127.0.0.1:34901/; proxy_http_version 1.1; proxy_set_header Host \$http_host; }"
works() { said=$(me -s "http://127.0.0.1:34910$1" -u ops -p secret "${@:2}") || wrong "$*: $(last "$said")"; }
for path in /node1 /node1/ /node1/RPC2; do
	works "$path" pid
	works "$path" logs p1
	works "$path" apps
done
right "pid, logs and apps work with each form of the path"
