#!/bin/bash
# After cluster init, each port asks for a login even if the last user is deleted, unless its section says tokens_only=false.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29900
url() { echo "http://127.0.0.1:$((port + $1))$2"; }
host 1
own 1 "[inet_http_server]" "port=127.0.0.1:$((port + 1))" \
	"[inet_http_server:monitor]" "port=127.0.0.1:$((port + 2))" tokens_only=false \
	"[rest]" "port=127.0.0.1:$((port + 3))" apis=supvisors,device metrics=true \
	"[rpcinterface:supvisors]" event_link=WS "event_port=$((port + 4))"
printf '%s\n' "[user:ops]" password=secret role=admin >"$d/1/conf.d/users.conf"
said=$("$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes 2>&1) || untried "$(last "$said" 2)"
boot 1
token=$(string svt "$(on 1 token create watcher --role read)")
[ -n "$token" ] || untried "no token"
rm "$d/1/conf.d/users.conf"
said=$(on 1 reread) || untried "$(last "$said")"
gets() { [ "$(http "${@:2}")" = "$1" ]; }
for address in "$(url 1 /supervisor/getState)" "$(url 1 /RPC2)" "$(url 1 /ui/)" "$(url 1 /metrics)" \
	"$(url 3 /supervisor/getState)" "$(url 3 /metrics)" "$(url 4 /all)"; do
	soon gets 401 "$address" || wrong "$address asks for no login"
done
gets 200 -u "token:$token" "$(url 3 /supervisor/getState)" || wrong "[rest] refuses a token over plain HTTP"
gets 200 "$(url 3 /v1/device)" || wrong "the device API has lost trust_loopback"
gets 200 "$(url 2 /supervisor/getState)" || wrong "the port with tokens_only=false is closed"
right "only the port that is open on purpose asks for no login"
