#!/bin/bash
# A standalone daemon reports its certificates in deploy, metrics and notifications, and keeps them beyond an undeploy.
# needs: root curl openssl jq ss pebble
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
with_authority
authority
domain="$shop, typo.example.test" version v1
script "$d/receive" "cat >>$d/flags/\$1"
gates "[notify:default]
command=$d/receive default
[notify:listed]
command=$d/receive listed
when=certificate"
form
launch v1
grep -qx "https://$shop" <<<"$said" || wrong "deploy does not print the URL: $said"
grep -q '^https://typo.example.test .*the authority reports' <<<"$said" || wrong "deploy does not print the reason: $said"
grep -q 'terms: ' <<<"$said" || wrong "deploy does not name the terms: $said"
await "the site has no certificate" secured 1
first=$(serial 1)
await "the metric is missing" gives "certificate_expiry_timestamp_seconds.domain=.$shop.*" get $((port + 1)) /metrics
for file in default listed; do
	await "the receiver $file gets no notification" grep -q 'typo.example.test: no certificate' "$d/flags/$file"
done
failures() { grep -c 'set INVALID by completed challenge' "$d/pebble.log"; }
before=$(failures)
launch v1
await 30 "a deploy does not repeat the failed order" not gives "^$before" failures
must 0 sv 1 undeploy shop --yes
launch v1
await "the certificate has not outlived the undeploy" gives "$first" serial 1
right "deploy, metrics and notifications report the certificates"
