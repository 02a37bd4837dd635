#!/bin/bash
# An assistant calls the tool restart. The program needs some seconds to stop, and the client gives the call up
# meanwhile: clients of MCP do so after their time limit (60 s in the official TypeScript SDK), with
# notifications/cancelled. The program should run in the end. CONTROL=1 does not cancel.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program:worker]
command=sh -c 'trap "sleep 5; exit 0" TERM; while :; do sleep 0.2; done'
stopwaitsecs=30
X
up
reach worker RUNNING
before=$(ctl pid worker)
mkfifo "$d/in"
"$SUPERVISORCTL" -c "$d/s.conf" mcp --allow-actions <"$d/in" >"$d/answers" 2>&1 &
exec 7>"$d/in"
echo '{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"case","version":"1"}}}' >&7
soon grep -q serverInfo "$d/answers" || untried "the server does not answer"
echo '{"jsonrpc":"2.0","method":"notifications/initialized"}' >&7
echo '{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"restart","arguments":{"names":["worker"]}}}' >&7
reach worker STOPPING
[ -n "$CONTROL" ] || echo '{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":2,"reason":"timed out"}}' >&7
again() { is worker RUNNING && [ "$(ctl pid worker)" != "$before" ]; }
soon again && right "worker runs again"
wrong "the restart has only stopped the program: $(ctl status worker | tr -s ' ')"
