#!/bin/bash
# The only replica crashes, and its next start hangs. Visitors who give up at the ingress count as failed requests.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
mv "$d/v1/bin/web" "$d/v1/bin/server"
script "$d/v1/bin/web" "[ ! -e '$d/flags/stuck' ] || set -- delay=200; exec ./bin/server \"\$@\""
gates
form
launch v1
touch "$d/flags/stuck"
mark
kill -9 "$(pid_of web)"
await "the replica does not start again" seen begin web
ask 1 '/[1-8]' -m 8 --parallel --parallel-immediate >/dev/null 2>&1
await "apps does not count the visitors" told 1 'web["traffic"]["failed"] == web["traffic"]["abandoned"] == 8'
right "apps counts eight failed requests"
