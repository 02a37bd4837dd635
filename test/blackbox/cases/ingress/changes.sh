#!/bin/bash
# Commands say what a change of a name, a certificate or [ingress] does, and fail if it would break the site or cannot apply.
# needs: root curl openssl jq ss
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
domain=$shop version v1
domain=www.example.test version v2
selfmade right "DNS:$shop"
selfmade other DNS:other.example.test
cp right.crt root.pem
put() { cat "$1.crt" "$1.key" | sv 1 secret set shop SUPVISORS_CERTIFICATE; }
has_said() { grep -qF "$1" <<<"$said" || wrong "the output lacks '$1': $said"; }
gates "access_log=$d/missing/access.log"
form
launch v1

must 0 put other
has_said 'covers no name'
must 0 put right
has_said "serve it for $shop"
must 1 put other
has_said "does not cover $shop"
await "the working certificate is lost" secured 1

await "doctor does not name the access log" doctor_names 1 'cannot write the access log'
mkdir -m 777 "$d/missing"
expect "a request" ' 200' tls 1 /
await "doctor still names the access log" not doctor_names 1 'cannot write the access log'

sed -i "s/^http=.*/http=127.0.0.1:$((port + 1))/" "$d/1/s.conf"
for _ in 1 2; do
	must 0 sv 1 plan
	has_said 'change [ingress]: http'
	must 1 sv 1 update
	has_said "[ingress] is not applied: cannot open the port 127.0.0.1:$((port + 1))"
done
sed -i 's/^http=.*/http=127.0.0.1:8082/' "$d/1/s.conf"
must 0 sv 1 update
must 0 sv 1 plan
has_said 'nothing would change'

must 0 ship 1 v2
has_said "no longer serves $shop"
must 0 sv 1 rollback shop --soak 0
has_said "https://$shop"
right "the commands describe each change, and refuse the harmful ones"
