#!/bin/bash
# An app keeps its data in a JSON file in HOME, as Node-RED does. With the file that init writes, a drain of its node is
# refused and names the file, and the app stays with its data.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
mkdir shop
echo 'web: python3 app.py' >shop/Procfile
cat >shop/app.py <<'X'
import http.server, os
folder = os.path.expanduser('~/.flows'); os.makedirs(folder, exist_ok=True)
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        text = f'{os.environ["CASE_NODE"]} {os.path.exists(folder + "/flows.json")}'.encode()
        self.send_response(200); self.send_header('Content-Length', len(text)); self.end_headers(); self.wfile.write(text)
    def do_POST(self): open(folder + '/flows.json', 'w').write('["heating"]'); self.do_GET()
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT'])), Page).serve_forever()
X
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop
expect "saving the flows" 'True 200' ask 1 / -X POST
home=${got%% *}
ends_with 1 '\.flows/flows\.json' sv 1 drain "$home"
soon 3 not gives "^$home True 200" ask 1 / && wrong "the drain of $home was refused, but the app responds with '$got'"
right "the drain was refused, and the app still has its data"
