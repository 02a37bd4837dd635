#!/bin/bash
# After cluster init, the event port and the REST ports take tokens and keys, so they offer the node's TLS, also after an upgrade in place.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29900
host 1
own 1 "[inet_http_server]" "port=127.0.0.1:$((port + 1))" "[rpcinterface:supvisors]" event_link=WS "event_port=$((port + 5))" \
	"[rest]" "port=127.0.0.1:$((port + 6))" "[rest:device]" "port=127.0.0.1:$((port + 7))" apis=device
said=$("$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes 2>&1) || untried "$(last "$said" 2)"
boot 1
token=$(string svt "$(on 1 token create watcher --role read)")
[ -n "$token" ] || untried "no token"
authority=$(find "$d" -name ca.crt | head -n 1)
gets() { [ "$(http --cacert "$authority" -H "Authorization: Bearer $token" "${@:2}")" = "$1" ]; }
# curl keeps an accepted WebSocket open until its time limit.
websocket=(-m 1 -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==')
all_answer() {
	soon gets 101 "${websocket[@]}" "$1://127.0.0.1:$((port + 5))/all" || wrong "the event port fails with $1"
	soon gets 200 --no-alpn "$1://127.0.0.1:$((port + 6))/supervisor/getState" || wrong "the REST port fails with $1"
	soon gets 200 "$1://127.0.0.1:$((port + 7))/ping" || wrong "the device API fails with $1"
}
all_answer https
all_answer http
# No interface has this address of the case's own network, so the daemon takes it for another host.
ip route add local 192.0.2.7 dev lo || untried "cannot add a route"
soon gets 403 "${websocket[@]}" --interface 192.0.2.7 "http://127.0.0.1:$((port + 5))/all" || wrong "another host may send its token in clear text"
soon gets 101 "${websocket[@]}" --interface 192.0.2.7 "https://127.0.0.1:$((port + 5))/all" || wrong "another host cannot use TLS"
said=$(on 1 upgrade) || wrong "the upgrade fails: $(last "$said")"
all_answer https
right "each port has TLS"
