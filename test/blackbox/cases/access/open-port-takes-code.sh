#!/bin/bash
# fleet=true, and a port on 127.0.0.1 without a login: each local user can run any command as the daemon. The editor
# stays off in this case, and check says so. For sets, check must warn too. CONTROL=1 gives the port a login.
. "$(dirname "$0")/../lib.bash"
conf fleet=true <<X
[inet_http_server]
port=127.0.0.1:33245
${CONTROL:+username=ops
password=secret}
X
if [ -z "$CONTROL" ]; then
	ends_with 1 'warning: .*has no login, so anyone who reaches the port can run code by apply' check
	right "check warns"
fi
up
mkdir "$d/set"
printf '[program:x]\ncommand=touch %s/ran\nstartsecs=0\nautorestart=false\n' "$d" >"$d/set/a.conf"
ends_with 1 'requires authentication' "$SUPERVISORCTL" -s http://127.0.0.1:33245 apply --yes --soak 0 "$d/set" </dev/null
soon 4 test -e "$d/ran" && wrong "a client without a login has run a command"
right "the set is refused"
