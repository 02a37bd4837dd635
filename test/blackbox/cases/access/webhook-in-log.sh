#!/bin/bash
# The address of a chat's webhook is its password. When the chat cannot be reached, the log, which each reader may read,
# must not get the secret path.
# CONTROL=1 has no secret in the path.
. "$(dirname "$0")/../lib.bash"
[ "$CONTROL" ] || key=hunter2
conf <<X
[notify:chat]
url=http://127.0.0.1:33233/services/T1/B1/$key
gather=0
[program:web]
command=false
startretries=0
X
up
soon grep -q notify:chat "$d/d.log" || untried "the log says nothing of the failure"
grep -q hunter2 "$d/d.log" && wrong "the log has: $(grep -m 1 hunter2 "$d/d.log" | cut -c25-)"
right "the log has no secret"
