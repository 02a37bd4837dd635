#!/bin/bash
# A node that serves the agent API leaves its cluster for good, and so no longer learns which tokens are revoked. It
# should refuse the cluster's tokens until it is registered again, also after an upgrade in place and a restart. A node
# that is only unregistered should keep accepting them.
# needs: curl
. "$(dirname "$0")/../lib.bash"
port=23400
for n in 1 2; do
	mkdir "$d/$n"
	cat >"$d/$n/s.conf" <<X
[unix_http_server]
file=$d/$n/s.sock
[supervisord]
logfile=$d/$n/d.log
pidfile=$d/$n/d.pid
childlogdir=$d/$n
[rest]
port=127.0.0.1:$((port + 10 + n))
apis=agent
X
done
on() { timeout 60 "$SUPERVISORCTL" -s "unix://$d/$1/s.sock" "${@:2}" 2>&1; }
boot() {
	"$SUPERVISORD" -n -s -c "$d/$1/s.conf" >/dev/null 2>&1 &
	daemons+=($!)
}
restart() {
	kill "${daemons[-1]}"
	wait "${daemons[-1]}"
	boot 2
}
sees() { [ "$(on 1 nodes | grep -c ' RUNNING ')" = "$1" ] && on 1 sstate | grep -q OPERATION; }
status_for() {
	curl -s -o /dev/null -w '%{http_code}' --cacert "$d/1/d.state/ca.crt" --oauth2-bearer "$1" \
		"https://127.0.0.1:$((port + 2))/RPC2" -H 'Content-Type: text/xml' \
		-d '<methodCall><methodName>supervisor.getPID</methodName></methodCall>'
}
accepts() { [ "$(status_for "$1")" = 200 ]; }
refuses() { [ "$(status_for "$1")" = 401 ]; }
agent() { curl -sf -o /dev/null --oauth2-bearer "$1" -X "$2" "http://127.0.0.1:$((port + 12))$3" "${@:4}"; }
register() {
	agent "$1" POST /node -d '{"organization":"supvisors","token":"x"}' &&
		agent "$1" PUT /node/configstate -d '{"state":"configured"}' && soon sees 2
}
new_token() { on "$1" token create "$2" --role admin | grep -o 'svt_[A-Za-z0-9_-]*' | head -n 1; }

"$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes --name n1 --port "127.0.0.1:$((port + 1))" >/dev/null 2>&1
boot 1
soon sees 1 || untried "n1 does not start"
invitation=$(on 1 join-token | grep -o 'svj_[^ ]*' | head -n 1)
"$SUPERVISORD" join "$invitation" -c "$d/2/s.conf" --yes --name n2 --port "127.0.0.1:$((port + 2))" >/dev/null 2>&1
boot 2
soon sees 2 || untried "n2 does not join"
ann=$(new_token 1 ann)
bob=$(new_token 1 bob)
key=$(cat "$d/2/d.state/global.key")
soon accepts "$bob" || untried "n2 does not accept a new token"

agent "$ann" DELETE /node || untried "n2 cannot be unregistered"
register "$ann" || wrong "a token cannot register a node that was only unregistered"

agent "$ann" DELETE '/node?removeNode=true' || untried "n2 cannot be unregistered with removeNode"
refuses "$ann" || wrong "n2 accepts a token after removeNode=true"
restart
soon refuses "$ann" || wrong "n2 accepts a token after removeNode=true and a restart"
register "$key" || wrong "global.key cannot register n2"
accepts "$ann" || wrong "n2 refuses a token after it has joined again"

said=$(on 1 remove-node n2) || untried "$said"
on 1 token revoke ann >/dev/null
refuses "$ann" || wrong "n2 accepts a revoked token after remove-node"
own=$(new_token 2 own)
said=$(on 2 upgrade) || untried "$said"
soon refuses "$ann" || wrong "n2 accepts a revoked token after an upgrade in place"
restart
soon refuses "$ann" || wrong "n2 accepts a revoked token after a restart"
accepts "$own" || wrong "n2 refuses a token that was created there after its removal"
! agent "$key" POST /node -d '{"organization":"supvisors","token":"x"}' || wrong "the removed node registers without a join token"
invitation=$(on 1 join-token | grep -o 'svj_[^ ]*' | head -n 1)
ends_with 0 '' "$SUPERVISORD" join "$invitation" -c "$d/2/s.conf" --yes
restart
soon sees 2 || wrong "a join token does not take the removed node back"
accepts "$bob" || wrong "the removed node refuses a valid token after it has joined again"
soon refuses "$ann" || wrong "n2 does not learn of the revocation when it joins again"
agent "$key" DELETE /node || untried "n2 cannot be unregistered after the join"
restart
is_unregistered() { curl -sf --oauth2-bearer "$key" "http://127.0.0.1:$((port + 12))/node" | grep -q '"unconfigured"'; }
soon is_unregistered || wrong "a join undoes a later unregistration at the next start"
right "n2 refuses the cluster's tokens while it is removed, and only then"
