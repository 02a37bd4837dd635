#!/bin/bash
# A rare job fails once. Until its next run nobody expects it to run, so the dashboard should not count this time as
# "missed".
# needs: curl
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[inet_http_server]
port=127.0.0.1:41542
[program:backup]
command=sh -c "sleep 1; exit 11"
autostart=true
schedule=0 3 29 2 *
X
up
reach backup 'EXITED|FATAL'
sleep 6
curl -s 'http://127.0.0.1:41542/ui/api/usage?process=backup&seconds=3600' >"$d/usage"
missed=$(python3 -c 'import json,sys; print(round(sum(json.load(open(sys.argv[1]))["programs"]["backup"]["missed"])))' "$d/usage") || untried "$(head -c 100 "$d/usage")"
[ "$missed" -lt 2 ] && right "the job counts as missed for $missed s"
wrong "the next run is on February 29, and the job counts as missed for $missed s since its failure"
