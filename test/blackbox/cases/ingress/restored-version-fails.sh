#!/bin/bash
# A deploy without a spare fails on a mistyped secret, and the restored version gets that secret too. Although the site has no
# visitors, the deploy, apps, doctor and an alert name the secret. The problem ends when the page is good.
# needs: root curl ip ss unshare
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1 own=soak=1
for v in v1 v2; do
	version $v '' max_per_node=1 ready_timeout=10 'ready_check=http://127.0.0.1:%(port)d/health'
	mv "$d/$v/bin/web" "$d/$v/bin/server"
	script "$d/$v/bin/web" "[ \$DB_PASSWORD = correct-one ] || set -- sick; exec ./bin/server \"\$@\""
done
gates "[notify:default]
command=sh -c 'cat >>$d/flags/alerts'"
form
must 0 sv 1 secret set shop DB_PASSWORD <<<correct-one
launch v1
must 0 sv 1 secret set shop DB_PASSWORD <<<mistyped-one
ends_with 1 'restored version: .* gives status 500 \(before: status 200\)' ship 1 v2
grep -q 'does not restore the secrets .*: DB_PASSWORD' <<<"$said" || wrong "the deploy does not name the secret: $said"
must 1 sv 1 apps shop
await 90 "no alert says that the site is down" grep -qs 'shop:web is down' "$d/flags/alerts"
now "the alert does not name the secret" grep -q DB_PASSWORD "$d/flags/alerts"
ends_with 1 'next: .*secret set shop DB_PASSWORD' sv 1 apps shop
ends_with 2 'next: .*secret set shop DB_PASSWORD' sv 1 doctor
expect "the restored replica gets no visitors" 'v1 n1 500' ask 1 /

must 0 sv 1 secret set shop DB_PASSWORD <<<correct-one
must 0 sv 1 restart --rolling shop:web
await "the problem outlasts the bad page" sv 1 apps shop
right "the bad page of the restored version is reported"
