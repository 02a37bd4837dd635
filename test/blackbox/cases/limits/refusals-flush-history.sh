#!/bin/bash
# A script with a revoked token asks again and again. That must not push what users did out of the history. CONTROL=1
# sends 10 requests in place of 1,500.
# needs: curl
# heavy
. "$(dirname "$0")/../lib.bash"
conf $'history_maxbytes=256KB' <<X
[inet_http_server]
port=127.0.0.1:33248
username=ops
password=secret
[program:web]
command=sleep 1000
X
up
reach web RUNNING
token=$(ctl token create old)
ctl token revoke old >/dev/null
ctl stop web >/dev/null
kept() { ctl history -n 100000 | grep -q stopProcess; }
soon kept || untried "the stop is not recorded"
timeout 40 curl -s -H "Authorization: Bearer $token" "http://127.0.0.1:33248/supervisor/getState?[1-$([ "$CONTROL" ] && echo 10 || echo 1500)]" >/dev/null
kept || wrong "requests without a valid login have pushed the actions of users out of the history"
right "the history still has the stop"
