#!/bin/bash
# The front page redirects to /login, and a migration makes that page give 500 in both versions. The deploy fails, also
# when it is repeated. It advises no ready_check, because the page has served. A redirect to status 503 fails a
# first deploy, and is maintenance mode later.
# needs: root curl ip ss unshare
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version hasty '' ready_timeout=6
version v1 '' ready_timeout=8
own="prepare_once=touch $d/flags/500" version v2 '' ready_timeout=8
redirect="if page == '': return self.head(302, 'Location: /login', 'Content-Length: 0')"
fail="if bad := [s for s in (503, 500) if os.path.exists(f'{D}/flags/{s}')]: return self.answer(bad[0])"
sed -i "s|^\( *\)if page == 'hold': wait|\1$redirect\n\1$fail\n&|" "$d"/{hasty,v1,v2}/bin/web
problem='its front page does not serve'
fails_without_advice() {
	ends_with 1 'the site does not serve.*status 500' "$@"
	! grep -q ready_check <<<"$said" || wrong "a page that has served gets the advice for an API: $said"
}
gates
form
touch "$d/flags/503"
ends_with 1 'the site does not serve.*status 503' ship 1 hasty
rm "$d/flags/503"
launch v1
expect "version 1" 'v1 n1 200' ask 1 / -L
fails_without_advice ship 1 v2
ends_with 2 "$problem" sv 1 doctor
rm "$d/flags/500"
await "the problem outlasts the bad page" not doctor_names 1 "$problem"

# This outage begins before the command.
touch "$d/flags/500"
fails_without_advice ship 1 v1
fails_without_advice ship 1 v1
touch "$d/flags/503"
must 0 ship 1 v1
right "the site check judges the page behind the redirect"
