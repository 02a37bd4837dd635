#!/bin/bash
# A site moves to a name whose order fails, and its old name goes to redirect_from. The old name should serve on every node until the new
# one has a certificate. Before that, the nodes change from https=none to a port, and the site should stay plain until it has a certificate.
# needs: root curl openssl jq ss
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
new=new.example.test
domain=$shop version v1
domain=$new version v2 '' "redirect_from=$shop"
redirect=(-o /dev/null -w '%{http_code} %{redirect_url}')
# install_own NAMES gives the app a certificate.
install_own() {
	selfmade own "$1"
	cp own.crt root.pem
	must 0 sv 1 secret set shop SUPVISORS_CERTIFICATE < <(cat own.crt own.key)
}
https=none gates ''
form
launch v1
expect "the site with https=none" ' 200' ask 1 /

# Only n1 gets a port, so n2 has to serve what n1 passes on.
gate 1 trusted_proxies=127.0.0.2
must 0 sv 1 update
await "doctor does not say that the site stays plain" doctor_names 1 "http://$shop stays plain"
await "n1 opens no HTTPS port" listens 8441
expect "the site without a certificate" ' 200' ask 1 /
install_own "DNS:$shop"
await "the site has no certificate" secured 1

echo nodes=n2 >>v2/supvisors.conf
launch v2
note="$shop serves the app, without a redirect, until $new has a certificate"
grep -q "^https://$new (no certificate.*$note" <<<"$said" || wrong "deploy says: $said"
await "doctor does not say that the old name serves" doctor_names 1 "$note"
expect "the old name" 'v2 n2 200' tls 1 /
expect "the Host that the app gets" "$shop" echoed .host tls 1 /echo
expect "the old name over HTTP" "308 https://$shop/a" ask 1 /a "${redirect[@]}"
expect "behind a proxy that ends TLS" "308 https://$new/a" ask 1 /a --interface 127.0.0.2 -H 'X-Forwarded-Proto: https' "${redirect[@]}"

install_own "DNS:$shop,DNS:$new"
await "the old name does not redirect" gives "308 https://$new/a" tls 1 /a "${redirect[@]}"
right "the old name serves until the new one has a certificate"
