#!/bin/bash
# The database locks up, so no request gets a response, and visitors give up after 5 s. All views must show that.
# The outage blocks no deploy, because it hits both versions.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
version v2
gates
form
launch v1
expect "the app does not serve" ' 200' ask 1 /
while sleep 0.5; do ask 1 '/hold/database?token=private' -m 5 >/dev/null & done &
noticed() { sleep 1 && doctor_names 1 'GET /hold/...: abandoned'; }
await $((40 + PATIENCE)) "doctor does not name the requests that hang" noticed
now "apps hides the failures" told 1 'shop["state"] == "degraded" and web["traffic"]["failed"] >= 5'
must 0 sv 1 why shop
[[ $said == */hold/database* && $said != *private* ]] || wrong "why lacks the path, or has its query: $said"
counters=$(get "$port + 1" /metrics | grep -cE '^supvisors_ingress_(abandoned|requests.*5xx).* [1-9][0-9]*$')
now "the metrics lack the failures" test "$counters" = 2
must 0 ship 1 v2
right "doctor, apps, why and the metrics show the hang, and a deploy passes"
