#!/bin/bash
# A load balancer at 127.0.0.2 is in front: n1 has the user's own certificate, n2 has no HTTPS. No redirect loop, and the real client's address.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
domain=$shop version v1
selfmade one "DNS:$shop"
selfmade two 'DNS:*.example.test'
cat one.crt two.crt >root.pem
put() { cat "$@" | sock 2 secret set shop SUPVISORS_CERTIFICATE; }
gate 1 trusted_proxies=127.0.0.2
https=none gate 2 trusted_proxies=127.0.0.2
form
must 0 put one.crt one.key
launch v1
await "the user's certificate is not served" secured 1
! grep -q 'PRIVATE KEY' "facts/$(pid_of web)" || wrong "the program has the key in its environment"
front=(-H 'X-Forwarded-For: 192.0.2.66, 198.51.100.7' -H 'X-Forwarded-Proto: https')
sees='."x-forwarded-for", ."x-forwarded-proto"'
for i in 1 2; do
	expect "through the balancer at n$i" '^198.51.100.7 https' echoed "$sees" ask "$i" /echo --interface 127.0.0.2 "${front[@]}"
	host=127.0.0.1 expect "the balancer's check of n$i" ' 200' ask "$i" /.well-known/supvisors/up
done
expect "the same headers from another client" ' 308' ask 1 /echo --interface 127.0.0.3 "${front[@]}"
expect "the same at the node without HTTPS" '^127.0.0.3 http' echoed "$sees" ask 2 /echo --interface 127.0.0.3 "${front[@]}"
before=$(live)
must '1|2' put two.crt one.key
expect "after a key that does not fit" "$(openssl x509 -in one.crt -noout -serial)" serial 1
must 0 put two.key two.crt
await "the new certificate is not served" gives "$(openssl x509 -in two.crt -noout -serial)" serial 1
now "the new certificate does not work" secured 1
now "it has restarted the app" kept "$before"
right "only the balancer's headers count, and the certificate changes without a restart"
