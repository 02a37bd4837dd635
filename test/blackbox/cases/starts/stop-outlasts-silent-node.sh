#!/bin/bash
# A host falls silent just before a stop, so the cluster declares it lost while the command waits for it. The command
# must name the host, because the program still runs there.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43190 nodes=3
rules "$(application mail 1 "$(optional mailer 1 n3,n2 "$FAILOVER")")"
configure < <(group mail mailer)
cluster
await_running mail:mailer

silent=node3
kill -STOP "${!silent}"
"$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" stop mail >"$d/stdout" 2>"$d/stderr"
kill -CONT "${!silent}"
grep -q '^warning: the stop did not reach n3, .* run mail:mailer;' "$d/stderr" ||
	wrong "stop mail does not warn of n3: $(cat "$d/stdout" "$d/stderr")"
right "the stop has named the node that was lost meanwhile"
