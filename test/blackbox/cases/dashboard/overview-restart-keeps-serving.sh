#!/bin/bash
# An app has three replicas that serve, but a new process would answer 500. A user presses Restart in the overview's table of applications.
# As with Restart on the app's own page, the site must keep serving.
# needs: root curl jq
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=${NODES:-1}
version v1 '' replicas=3
mv "$d/v1/bin/web" "$d/v1/bin/server"
script "$d/v1/bin/web" "[ ! -e '$d/flags/broken' ] || set -- sick; exec ./bin/server \"\$@\""
gates
form
launch v1
await "the app is not complete" runs web 3
expect "the site before the restart" ' 200' ask 1 /
touch "$d/flags/broken"
mark
must 0 curl -sf -u ops:case-password -H 'Content-Type: application/json' \
	-d '{"action":"restart_application","target":"shop"}' "http://127.0.0.1:$((port + 1))/ui/api/jobs"
outcome() { get port+1 /ui/api/jobs | grep -oE '"state":"(done|failed)"'; }
await 120 "the job does not end" outcome
result=$(outcome)
gives ' 200' ask 1 / -m 10 || wrong "$(most_down web) of 3 replicas were down at once, visitors get status ${got##* }, and the dashboard reports $result"
[[ $result == *failed* ]] || wrong "the dashboard reports $result"
right "$(most_down web) of 3 replicas were down at once, and the site serves"
