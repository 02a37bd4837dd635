#!/bin/bash
# A token has leaked and is revoked. Later an earlier backup is restored over the state that knows this. The token must
# stay revoked, and restore must say so. CONTROL=1 takes the backup after the revocation.
# needs: curl
. "$(dirname "$0")/../lib.bash"
conf <<X
[inet_http_server]
port=127.0.0.1:33252
username=ops
password=secret
X
up
token=$(ctl token create leaked --role admin) || untried "$token"
ctl backup "$d/b.tgz" >/dev/null
ctl token revoke leaked >/dev/null
[ "$CONTROL" ] && ctl backup "$d/b.tgz" >/dev/null
kill $pid
wait $pid
"$SUPERVISORD" restore "$d/b.tgz" -c "$d/s.conf" >"$d/restore" 2>&1 || untried "$(head -n 1 "$d/restore")"
[ "$CONTROL" ] || grep -q 'stay revoked: leaked$' "$d/restore" || wrong "restore says: $(tail -n 1 "$d/restore")"
up
status=$(curl -s -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $token" http://127.0.0.1:33252/supervisor/getState)
[ "$status" = 401 ] || wrong "the revoked token of an admin gets status $status after the restore"
right "the token stays revoked"
