#!/bin/bash
# apps sums the requests of all nodes, the entry node has the metrics, and doctor on any node names the faults of an ingress.
# needs: root curl openssl jq ss nft
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
gates ''
# No test authority runs at this address. It only differs from the value of n1.
acme=https://127.0.0.1:14000/dir gate 2
form
selfmade "$d/own" DNS:www.example.test
must 0 sv 1 secret set shop SUPVISORS_CERTIFICATE < <(cat "$d/own.crt" "$d/own.key")
domain="http://$shop, www.example.test" version v1 '' replicas=2
launch v1
await "apps lacks the URLs" gives "http://$shop +https://www.example.test +no requests.*" sv 2 apps
await "the JSON lacks the expiry" told 2 "[x['expires'] > 0 for x in web['domains']] == [False, True]"
await "doctor does not name the differing acme" doctor_names 1 'acme in [ingress] differs'

for status in 200 200 404; do expect "a request at n1" " $status" ask 1 "/status/$status"; done
expect "a request at n2" ' 500' ask 2 /status/500
await "apps does not sum the requests" gives ' 4 requests in the last .* 1 failed \(25.0%\), median .*' sv 1 apps
await "why lacks the path that failed at the other node" gives 'GET /status/500: status 500, once.*' sv 1 why shop:web
has_metric() { get "$port + 1" /metrics | grep -qxF "supvisors_ingress_$1"; }
await "the counter is wrong" has_metric 'requests_total{application="shop",code="2xx",program="web"} 2'
await "the histogram is wrong" has_metric 'request_duration_seconds_bucket{application="shop",program="web",le="60"} 3'

# A hop begins with a packet that has one byte after its 52 bytes of headers.
hop='meta length 53 @th,256,8 0xf8'
nft "table ip wall { chain out { type filter hook output priority 0; tcp dport $((port + 2)) $hop reject with tcp reset; }; }" ||
	untried "nft cannot filter by content"
has_hop() { ss -Htnp "dport = :$((port + 2))" | grep -q "pid=$(ingress_of 1),"; }
await "an idle hop stays open" not has_hop
traffic 1
await "doctor does not name the unreachable ingress" doctor_names 2 'the ingress of n2 is unreachable'
nft delete table ip wall
calm

sed -i 's/^http=127.0.0.1:8082/http=127.0.0.1:8081/' "$d/2/s.conf"
sv 2 update >/dev/null 2>&1
await "doctor does not name the closed port" doctor_names 1 'cannot open the port 127.0.0.1:8081'

off 2
await "apps hides that a node is missing" told 1 "web['traffic'].get('unknown') == ['n2']"
right "apps, the metrics and doctor describe both nodes"
