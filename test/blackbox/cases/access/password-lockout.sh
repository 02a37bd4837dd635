#!/bin/bash
# docs/reference/security.md: after ten wrong passwords for one name from one address, this name gets status 429 for a minute.
# That should also hold for username and password of [inet_http_server].
# needs: curl
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[inet_http_server]
port=127.0.0.1:41516
username=ops
password=secret
X
up
for i in $(seq 12); do status=$(curl -s -o /dev/null -w '%{http_code}' -u "ops:wrong$i" http://127.0.0.1:41516/supervisor/getState); done
[ "$status" = 429 ] && right "the twelfth wrong password gets 429"
wrong "the twelfth wrong password gets $status"
