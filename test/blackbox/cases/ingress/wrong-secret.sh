#!/bin/bash
# Version 2 serves until a secret is mistyped. The restart halts, and doctor names the secret and advises no rollback,
# also after a forced restart. A rollback warns that it gives the new value to the worker.
# needs: root curl ip ss unshare
# weight: 10
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
for v in v1 v2; do
	version $v '' replicas=2 ready_timeout=10 '[program:worker]' "command=$d/probe"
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
! grep -qw page <<<"$said" || wrong "a harmless restart warns: $said"
must 0 sv 1 secret set shop DB_PASSWORD <<<mistyped-one
is_reported() {
	sleep 1
	ask 1 / >/dev/null
	advice=$(sv 1 doctor)
	grep -qF "($1)" <<<"$advice"
}
check_advice() {
	await 90 "doctor reports no problem of the check $1" is_reported "$1"
	grep -q 'next: .*secret set shop DB_PASSWORD' <<<"$advice" || wrong "doctor does not name the secret: $advice"
	! grep -q rollback <<<"$advice" || wrong "doctor advises a rollback: $advice"
}
must 1 sv 1 restart --rolling shop:web
grep -q 'page .* gives status 500.*status 200' <<<"$said" || wrong "the restart does not compare the pages: $said"
for _ in 1 2; do expect "a visitor gets the broken replica" 'v2 n1 200' ask 1 /; done
check_advice unhealthy
must 0 sv 1 restart --rolling --force shop:web
check_advice requests
must '0|1' sv 1 rollback shop --soak 0
grep -q 'shop:worker do not have yet: DB_PASSWORD' <<<"$said" || wrong "the rollback does not name the secret: $said"
! grep -qE 'shop:web do not have|mistyped' <<<"$said" || wrong "the rollback says too much: $said"
ends_with 1 'the site does not serve' sv 1 restart 'shop:*'
right "doctor and rollback name the secret"
