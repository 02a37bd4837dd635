#!/bin/bash
# Version 2 serves until a secret is mistyped. The restart warns, and doctor names the secret and advises no rollback.
# A rollback warns that it gives the new value to the worker.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
for v in v1 v2; do
	version $v '' '[program:worker]' "command=$d/probe"
	mv "$d/$v/bin/web" "$d/$v/bin/server"
	script "$d/$v/bin/web" "[ \$DB_PASSWORD = correct-one ] || set -- sick; exec ./bin/server \"\$@\""
done
gates
form
must 0 sv 1 secret set shop DB_PASSWORD <<<correct-one
launch v1
launch v2
expect "version 2 does not serve" 'v2 n1 200' ask 1 /
must 0 sv 1 restart shop:web
! grep -q 'the page' <<<"$said" || wrong "a harmless restart warns: $said"
must 0 sv 1 secret set shop DB_PASSWORD <<<mistyped-one
must 0 sv 1 restart --rolling shop:web
grep -q 'warning: the page of shop:web gives status 500.*before: status 200' <<<"$said" || wrong "the restart does not warn: $said"
is_reported() {
	sleep 1
	ask 1 / >/dev/null
	advice=$(sv 1 doctor)
	grep -qF '(requests)' <<<"$advice"
}
await 90 "doctor does not report the failing requests" is_reported
grep -q 'next: .*secret set shop DB_PASSWORD' <<<"$advice" || wrong "doctor does not name the secret: $advice"
! grep -q rollback <<<"$advice" || wrong "doctor advises a rollback: $advice"
must '0|1' sv 1 rollback shop --soak 0
grep -q 'shop:worker do not have yet: DB_PASSWORD' <<<"$said" || wrong "the rollback does not name the secret: $said"
! grep -qE 'shop:web do not have|mistyped' <<<"$said" || wrong "the rollback says too much: $said"
must 0 sv 1 restart 'shop:*'
! grep -q 'the page' <<<"$said" || wrong "the restart is blamed for a page that was bad before: $said"
right "doctor and rollback name the secret"
