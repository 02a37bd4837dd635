#!/bin/bash
# A standalone daemon enters a cluster that has an app of the same name. The cluster keeps its app and its secret. The
# daemon's versions, data and secrets are set aside and named by doctor, until secret rm and undeploy remove them.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web replicas=2 | app v1
printf '%s\n' '[app:shop]' 'shared=data/' '[program:web]' command=./bin/web replicas=1 | app own
put() { printf %s "$3" | sock "$1" secret set shop "$2"; }
aside() { find "$d/1" -path '*/set-aside*' -name "$1" | grep -q .; }
holds() { grep -rqs "$(printf %s "$1" | base64)" "$d/1"; }
warns() { grep -q 'state of shop (versions, .*secret OWN.*set aside' <<<"$(sv 1 doctor)"; }
has_joined() { find "$d/1" -path '*/shop/current' -type l | grep -q . && sv 1 secret list shop | grep -qw KEY; }
shut_down() {
	local i
	for i; do
		kill "$(daemon "$i")"
		wait "$(daemon "$i")"
	done
}

nodes=2
members </dev/null
form
must 0 put 2 KEY cluster
must 0 ship 2 v1
shut_down 1 2

rm -rf "$d/1"
nodes=1
member 1 </dev/null
boot 1
await 60 "n1 does not start" sv 1 pid
must 0 put 1 KEY later-value
must 0 put 1 OWN only-copy
must 0 ship 1 own
touch "$(find "$d/1" -path '*/shared/data')/orders.db"
shut_down 1

nodes=2
member 1 </dev/null
form
await 60 "doctor does not name what was set aside" warns
await 60 "n1 does not get the cluster's app" has_joined
await 60 "the cluster's app does not run" runs web 2 v1
await 60 "the cluster's secret was replaced" all_have web KEY cluster
for file in 1.archive web orders.db; do now "$file was not set aside" aside $file; done
now "the secret was not set aside" holds only-copy

must 0 sock 2 secret rm shop OWN
! holds only-copy || wrong "secret rm has left the copy"
now "secret rm has removed another secret" holds later-value
must 0 sv 2 undeploy shop --yes
if holds later-value || aside 1.archive || aside web; then wrong "undeploy has left the copy"; fi
now "undeploy has removed shared data" aside orders.db
right "the displaced app is kept until a user removes it"
