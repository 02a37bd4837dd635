#!/bin/bash
# An app serves well with its secret for a minute. Then its database fails, and a user deploys during the outage.
# The command doctor should not advise correcting the secret.
# needs: root curl ip ss unshare
# weight: 13
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
for v in v1 v2; do
	version $v
	sed -i "s|else: self.answer(200)|else: self.answer(500 if os.path.exists('$d/flags/outage') else 200)|" "$d/$v/bin/web"
done
gates
form
must 0 sv 1 secret set shop DB_PASSWORD <<<correct-one
launch v1
traffic 1
soon 65 grep -qv '^200 ' "$d/answers" && untried "version 1 does not serve well"
touch "$d/flags/outage"
is_reported() {
	advice=$(sv 1 doctor)
	grep -qF '(requests)' <<<"$advice"
}
await 90 "doctor does not report the failing requests" is_reported
must 0 sv 1 deploy "$d/v2" --soak 0
await 90 "doctor does not report the failing requests after the deploy" is_reported
! grep -q 'secret set' <<<"$advice" || wrong "doctor blames the secret: $advice"
right "the secret stays proven"
