#!/bin/bash
# A load balancer redirects port 80 to HTTPS, and checks the health address without SNI. The first order succeeds, and takes over from the user's
# removed certificate. A change to a staging authority leaves the ordered certificate in place.
# needs: root curl openssl jq ss pebble
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
with_authority
echo '127.0.0.1 staging.example.test' >>"$d/hosts"
selfmade "$d/pebble" IP:127.0.0.1,DNS:staging.example.test
python3 - <<-'X' &
	import http.server
	class Redirect(http.server.BaseHTTPRequestHandler):
	    def do_GET(self):
	        self.send_response(301); self.send_header('Location', f'https://{self.headers["Host"].split(":")[0]}{self.path}'); self.end_headers()
	    def log_message(self, *a): pass
	http.server.ThreadingHTTPServer(('127.0.0.1', 8081), Redirect).serve_forever()
X
await "the balancer does not start" listens 8081
authority
drop='' https=127.0.0.1:443 gates
sed -i 's/^http=.*/http=none/' "$d/1/s.conf"
own=$'user=nobody\n'"path=$d/srv" domain="$shop, www.example.test, typo.example.test" version v1
secure() { curl -s -m 60 -w ' %{http_code}' "$@"; }
issuer() { timeout "$PATIENCE" openssl s_client -connect 127.0.0.1:443 -servername "$1" </dev/null 2>/dev/null | openssl x509 -noout -issuer -serial 2>/dev/null; }
form
selfmade own DNS:www.example.test
must 0 sv 1 secret set shop SUPVISORS_CERTIFICATE < <(cat own.crt own.key)
launch v1
await "the first order fails: $said" gives ' 200' secure --cacert root.pem "https://$shop/"
expect "the health address without SNI" ' 200' secure -k https://127.0.0.1/.well-known/supvisors/up
expect "a page without SNI" ' 421' secure -k -H "Host: $shop" https://127.0.0.1/
expect "a page of a name without a certificate" ' 421' secure -k --connect-to ::127.0.0.1: https://typo.example.test/
[ -z "$(issuer other.example.test)" ] || wrong "an unknown name gets a certificate"

expect "the user's certificate" ' 200' secure --cacert own.crt https://www.example.test/
must 0 sv 1 secret rm shop SUPVISORS_CERTIFICATE
expect "the site after the removal" ' 200' secure -k https://www.example.test/
await "no ordered certificate takes over" gives ' 200' secure --cacert root.pem https://www.example.test/

before=$(issuer "$shop")
sed -i 's|^acme=.*|acme=https://staging.example.test:14000/dir|' "$d/1/s.conf"
must 0 sv 1 update
await "doctor does not name the staging authority" doctor_names 1 "$shop: the previous certificate is kept"
[ "$(issuer "$shop")" = "$before" ] || wrong "the certificate of the staging authority serves"
right "the first order succeeds behind the redirect, and its certificate is kept against a staging authority"
