#!/bin/bash
# A browser sends four photos over one HTTP/2 connection to a server with one worker, as gunicorn has by default. All four arrive.
# CONTROL=1 sends them over HTTP/1.1.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
domain=$shop version v1
cat >v1/bin/web <<-'X'
	#!/usr/bin/env python3
	import http.server, os, time
	class Page(http.server.BaseHTTPRequestHandler):
	    def log_message(self, *a): pass
	    def do_POST(self):
	        time.sleep(1)  # the session and the permissions
	        size = len(self.rfile.read(int(self.headers['Content-Length'])))
	        self.send_response(200); self.end_headers(); self.wfile.write(b'%d\n' % size)
	    def do_GET(self): self.send_response(200); self.end_headers()
	http.server.HTTPServer(('127.0.0.1', int(os.environ['PORT'])), Page).serve_forever()
X
selfmade own "DNS:$shop"
cp own.crt root.pem
head -c 12000000 /dev/zero >photo
gates
form
cat own.crt own.key | sock 1 secret set shop SUPVISORS_CERTIFICATE >/dev/null
launch v1
await "HTTPS does not work" gives ' 200' tls 1 /
curl -s --no-progress-meter -m 55 --parallel ${CONTROL:+--http1.1} --cacert root.pem --connect-to ::127.0.0.1:8441 -H Expect: --data-binary @photo \
	"https://$shop/photo/[1-4]" -o 'answer#1' -w '%{size_upload}\n' >sent 2>/dev/null
arrived=$(cat answer? 2>/dev/null | grep -cx 12000000)
[ "$arrived" = 4 ] || wrong "$arrived of 4 uploads of 12 MB have arrived after 55 s; the bytes sent: $(xargs <sent)"
right "four uploads on one connection have arrived"
