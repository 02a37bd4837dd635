#!/bin/bash
# Three nodes behind round-robin DNS get one certificate for a name, and keep it. A name without DNS holds up neither it nor the deploy.
# needs: root curl openssl jq ss pebble
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=3
with_authority
authority
domain="$shop, typo.example.test" version v1
gates
form
launch v1
await "the nodes do not serve one valid certificate" secured 1 2 3
first=$(serial 1)
expect "HTTP/2" ' 2' tls 2 / -w ' %{http_version}'
expect "the scheme that the app sees" '^https' echoed '."x-forwarded-proto"' tls 3 /echo
expect "plain HTTP" "308 https://$shop/cart.id=1" ask 2 '/cart?id=1' -w ' %{http_code} %{redirect_url}'
[ -z "$(host=other.example.test serial 1)" ] || wrong "an unknown name gets a certificate"
await "doctor does not name the domain without a certificate" doctor_names 2 typo.example.test
for i in 1 2 3; do power_cut "$i"; done
form
await "after a power cut, the nodes do not serve the site" secured 1 2 3
[ "$(serial 1)" = "$first" ] && [ "$(issued)" = 1 ] || wrong "the authority has issued $(issued) certificates"
power_cut 1
await "the cluster does not notice the loss of the ordering node" gives '^[23]' master 2
await "n3 does not follow the new Master" gives '^[23]' master 3
domain="$shop, www.example.test" version v2
await "the other nodes take no deploy" ship 3 v2
host=www.example.test await "no other node orders" secured 2 3
right "one certificate on three nodes, also after a power cut; doctor names the mistyped domain; another node takes over"
