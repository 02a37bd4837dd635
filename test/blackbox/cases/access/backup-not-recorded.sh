#!/bin/bash
# A backup has all keys and passwords of a node. The audit trail must say who took it. CONTROL=1 asks as a reader, whose
# refusal is recorded.
. "$(dirname "$0")/../lib.bash"
conf audit=true <<X
[inet_http_server]
port=127.0.0.1:33235
[user:ann]
password=secret
role=$([ "$CONTROL" ] && echo read || echo admin)
X
up
"$SUPERVISORCTL" -s http://127.0.0.1:33235 -u ann -p secret backup "$d/b.tgz" >/dev/null 2>&1
[ "$CONTROL" ] || [ -s "$d/b.tgz" ] || untried "there is no backup"
noted() { ctl audit export | grep -i backup | grep -q ann; }
soon noted || timed_out "ann has the keys of the node, and the audit trail has no line of it"
right "the audit trail has the backup"
