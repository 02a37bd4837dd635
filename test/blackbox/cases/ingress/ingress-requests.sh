#!/bin/bash
# One line gives a program its domain. Requests arrive as they were sent, streams flow, and no other name reaches the app.
# needs: root curl openssl jq ss
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
domain="http://$shop, http://www.example.test" version v1 '' '[program:api]' 'command=./bin/web strict' "domain=http://$shop/api" \
	'ready_check=http://127.0.0.1:%(port)d/health' ready_timeout=60 startretries=0
gates
form
! listens 8081 || wrong "the port is open although no app has a domain"
launch v1
grep -qF "http://$shop" <<<"$said" || wrong "deploy does not print the address"
for h in $shop SHOP.Example.test:8081 www.example.test; do host=$h expect "$h" 'web_0 v1 n1 200' ask 1 /; done
for h in other.example.test 127.0.0.1; do host=$h expect "the unknown name $h" ' 404' ask 1 /; done
for pair in /api:api /api/orders:api /apiary:web; do expect "${pair%:*}" "${pair#*:}_0 v1 n1 200" ask 1 "${pair%:*}"; done
url='/echo/a%2Fb//c?x=1;y=2&z=%zz'
got=$(echoed .url ask 1 "$url")
[ "$got" = "$url" ] || wrong "$url arrives as $got"
expect "the headers of a client that is no proxy" "^$shop 127.0.0.7 http null" echoed '.host, ."x-forwarded-for", ."x-forwarded-proto", ."x-real-ip"' \
	ask 1 /echo --interface 127.0.0.7 -H 'X-Forwarded-For: 192.0.2.1' -H 'X-Forwarded-Proto: https' -H 'X-Real-IP: 192.0.2.1'
head -c 20M /dev/urandom >big
expect "an upload of 20 MiB" "$(sha256sum big | cut -c1-64)" echoed .sum ask 1 /echo --data-binary @big
ask 1 /stream/s -N >stream &
await "an event is held back" grep -q first stream
touch flags/s
websocket 1
counted() { get "$port + 1" /metrics | grep '^supvisors_ingress_requests_total{' | grep 'program="api"' | grep -q 'code="2xx".* 2$'; }
await "the metric does not count the two requests of api" counted
now "apps -o json lacks the domains" told 1 "[x['url'] for x in web['domains']] == ['http://$shop', 'http://www.example.test']"
must 0 sv 1 stop shop:web
expect "a stopped program" ' 503' ask 1 / -m 45
must 0 sv 1 undeploy shop --yes
await "the port stays open after the last domain" not listens 8081
right "names, paths, headers, an upload, events and a WebSocket; the port is open only while it is needed"
