#!/bin/bash
# Programs wait for a step, first at the cold start and then after start_application. The stop of each front end must
# withdraw the start of a program that is not running yet. For a program without a pending start, stop stays as it was.
# needs: curl jq
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43630 nodes=2 edge=43639
rules "$(application shop 1 "$(optional warmup 1 n1 "$WAIT_EXIT")$(optional web 2 n2)$(optional mail 2 n2)")"
configure < <(group shop step:warmup web mail tool)
printf '[rest]\nport=127.0.0.1:%s\napis=device\n[device]\nlock_dir=%s\n' $edge "$d/locks" >>"$d/2/s.conf"

send() { curl -sS -m 60 --fail-with-body --noproxy '*' "${@:3}" "http://127.0.0.1:$1$2"; }
post() { send "$1" "$2" -H 'Content-Type: application/json' -d "$3"; }
ended_job() { send $((port + 2)) /ui/api/jobs | jq -ec ".. | objects | select(.id == $1 and .state != \"running\")"; }
button() {
	local id
	id=$(post $((port + 2)) /ui/api/jobs "{\"action\": \"$1\", \"target\": \"$2\", \"node\": \"$3\"}" | jq .id)
	soon ended_job "$id"
	ended_job "$id" | jq -e '.text, .state == "done"'
}
device() { post "$edge" "/v2/applications/shop/$1" "$2"; }
waits() { at 2 why shop:web | grep -q 'waits for shop:warmup'; }

# try STARTED OUTPUT COMMAND... stops web while it waits. STARTED matches the programs that must start nevertheless.
try() {
	soon waits || untried "web does not wait: $(at 2 why shop:web)"
	forget_events
	ends_with 0 "$2" "${@:3}"
	soon eval '! at 1 why shop:web --nodes n1 | grep -q "waits for shop:warmup"' || wrong "web still waits after ${*:3}"
	release warmup
	[ -z "$1" ] || soon happened "start $1" || wrong "${*:3} has withdrawn the start of $1 too"
	soon 2 happened 'start web' && wrong "web starts after ${*:3}"
	[ -n "$1" ] || ! happened 'start mail' || wrong "mail starts after ${*:3}"
	soon settled || untried "the cluster does not come to rest"
	at 1 stop_application shop >/dev/null
}
begin() {
	hold warmup
	submit start 1 start_application CONFIG shop
	soon sees 2 RUNNING shop:warmup || untried "the step does not start: $(reply start)"
}
hold warmup
start 1
start 2
try mail '^shop:web: stopped$' at 2 stop shop:web
ends_with 0 '^shop:web: ERROR \(not running\)$' at 2 stop shop:web
ends_with 0 '^shop:tool: ERROR \(not running\)$' at 2 stop shop:tool
ends_with 0 '^$' at 2 stop 'shop:*'
begin
try '' 'shop:mail: stopped.*shop:web: stopped.*shop:warmup: stopped' at 2 stop 'shop:*'
begin
try mail '^n2 shop:web: stopped$' at 1 stop shop:web --nodes n2
begin
try mail true button stop shop:web
begin
try mail true button stop shop:web n2
begin
try mail '' device stop-service '{"serviceName": "web"}'
right "every stop has withdrawn the pending start"
