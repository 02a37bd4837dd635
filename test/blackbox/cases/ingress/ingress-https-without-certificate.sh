#!/bin/bash
# A site that works over HTTP gets HTTPS, but its order fails. It stays plain on every node, also on one that joins and after a power cut, and the
# commands say so. A name that was never plain redirects. A removed certificate serves on. CONTROL=1 lets the order succeed.
# needs: root curl openssl jq ss pebble
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2 joining=1
with_authority
authority
host=unknown.example.test
[ -z "$CONTROL" ] || host=$shop
domain=http://$host version v1
domain="$host, never.example.test" version v2
visit() { curl -sL -m 10 -w ' %{http_code}' --cacert root.pem --connect-to ":80:127.0.0.1:808$1" --connect-to ":443:127.0.0.1:844$1" "http://$host/"; }
# is_plain N: the node serves the site, and has not sent a redirect before.
is_plain() {
	gives ' 200' ask "$1" / && return
	[[ $got != *' 308' ]] || wrong "n$1 redirects visitors to an HTTPS port that has no certificate for the name"
	return 1
}
gates
boot 1
await "n1 takes no deploy" ship 1 v1
expect "the site over HTTP" ' 200' visit 1
launch v2
expect "the site after the deploy" ' 200' visit 1
[ -z "$CONTROL" ] || right "visitors get the site over HTTPS"
note="http://$host stays plain"
grep -q "^https://$host (no certificate.*$note" <<<"$said" || wrong "deploy says: $said"
now "apps does not say that the site is plain" gives "$note.*" sv 1 apps
await "doctor does not say that the site is plain" doctor_names 1 "$note"
host=never.example.test expect "a name that was never plain" ' 308' ask 1 /

boot 2
await "the node that joins does not serve the site" is_plain 2
for i in 1 2; do power_cut "$i"; done
boot 1 2
for i in 1 2; do await "after a power cut, n$i does not serve the site" is_plain "$i"; done
complete

selfmade own "DNS:$host"
cp own.crt root.pem
must 0 sv 1 secret set shop SUPVISORS_CERTIFICATE < <(cat own.crt own.key)
for i in 1 2; do await "n$i does not redirect to the certificate" gives ' 308' ask "$i" /; done
must 0 sv 2 secret rm shop SUPVISORS_CERTIFICATE
await "doctor does not name the removed certificate" doctor_names 1 'the removed certificate serves'
await "the removed certificate does not serve on" secured 1 2
expect "plain HTTP after the removal" ' 308' ask 1 /

must 0 sv 1 undeploy shop --yes
launch v2
expect "a new app with the name" ' 308' ask 1 /
! gives ' 200' tls 1 / || wrong "the removed certificate has outlived its app"
right "the site stays plain until it has a certificate, and keeps that until the next one"
