#!/bin/bash
# A user joins the first node of another cluster, whose daemon stores more tokens before it restarts. The cluster should
# keep its own tokens and get none of the host's. When that host joins again, it should keep the cluster's tokens.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29700
for n in 1 2; do
	host $n
	boot $n
done
enrol 1 cluster init --name n1
svj=$(string svj "$said")
log_in "$(string svc "$said")"
on 1 token create ci >/dev/null
on 2 token create ci >/dev/null
enrol 2 cluster init --name n2
on 2 token revoke ci >/dev/null || wrong "cluster init has not kept the token ci"
mv "$(find "$d/2" -name ca.key)" "$d/ca.key"
join() { "$SUPERVISORD" join "$1" -c "$d/2/s.conf" --yes 2>&1; }
names() { on "$1" token list | awk 'NR > 1 { print $1 }' | xargs; }
has() { [ "$(names "$1")" = "$2" ]; }

invitation=$(names 1 | grep -o 'join:.*')
said=$(join "${svj}x") && wrong "join accepts a wrong token"
[ -z "$(find "$d/2" -name '*set-aside*')" ] || wrong "a failed join has set tokens aside"
said=$(join "$svj") || untried "$(last "$said" 2)"
[[ $said = *"admin, ci (revoked)"*"token create NAME"* ]] || wrong "join does not name the tokens and the way to a login: $said"
on 2 token create late >/dev/null || untried "the running daemon creates no token"
on 2 rotate-secret >/dev/null || untried "the running daemon does not store its former cluster"
on 2 reload >/dev/null
soon sees 1 2 || wrong "n2 does not join"
on 2 token create new >/dev/null
for n in 1 2; do soon has $n "admin ci new $invitation" || wrong "n$n has the tokens $(names $n)"; done
me nodes >/dev/null || wrong "the cluster refuses its admin's login"

on 2 shutdown >/dev/null
soon sees 1 1 || untried "n2 does not stop"
said=$(join "$svj") || untried "$(last "$said" 2)"
[[ $said != *aside* ]] || wrong "a second join sets tokens aside: $said"
right "the cluster has only its own tokens"
