#!/bin/bash
# An app's installer writes a settings file beside the code, as WordPress does. With the file that init writes, the next
# deploy is refused and names the file, so visitors never get the installer again. Sharing the file ends the refusal.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
mkdir shop
echo 'web: python3 app.py' >shop/Procfile
cat >shop/app.py <<'X'
import http.server, os
class Page(http.server.BaseHTTPRequestHandler):
    def answer(self, status, text, to=None):
        self.send_response(status); to and self.send_header('Location', to); self.send_header('Content-Length', len(text)); self.end_headers(); self.wfile.write(text.encode())
    def do_GET(self):
        if os.path.exists('site-config.py'): self.answer(200, 'the site')
        elif self.path == '/setup': self.answer(200, 'choose a password')
        else: self.answer(302, '', '/setup')
    def do_POST(self):
        with open('site-config.py', 'w') as f: f.write('PASSWORD = "chosen"\n')
        self.answer(200, 'installed')
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT'])), Page).serve_forever()
X
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop
expect "the installer" 'installed 200' ask 1 /setup -X POST
expect "after the installation" 'the site 200' ask 1 /
echo '# a change' >>shop/app.py
ends_with 1 'shared=site-config\.py' ship 1 shop
expect "after the refusal" 'the site 200' ask 1 /
sed -i '1a shared=site-config.py' shop/supvisors.conf
ends_with 0 'version 2 of shop is in use' ship 1 shop
expect "after the deploy that shares the file" 'the site 200' ask 1 /
right "the deploy was refused until the file was shared"
