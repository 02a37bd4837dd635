#!/bin/bash
# A fresh checkout joins a folder and a file name for its database, as Flask's tutorial and Kanboard do. After init and
# two deploys, the data is still served. CONTROL=1: the code has the whole path.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1 where='os.path.join("instance", "notes.sqlite")'
[ -z "$CONTROL" ] || where='"instance/notes.sqlite"'
mkdir shop
echo instance/ >shop/.gitignore
echo 'web: python3 app.py' >shop/Procfile
cat >shop/app.py <<X
import http.server, os, sqlite3
os.makedirs("instance", exist_ok=True)
db = sqlite3.connect($where, isolation_level=None); db.execute("create table if not exists notes (text)")
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/add": db.execute("insert into notes values ('paid')")
        self.send_response(200); self.end_headers(); self.wfile.write(b"%d" % db.execute("select count(*) from notes").fetchone())
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Page).serve_forever()
X
notes() { get "$(sv 1 apps -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)[0]["programs"][0]["replicas"][0]["port"])')" "$1"; }
must 0 "$SUPERVISORCTL" init shop
bare
must 0 ship 1 shop
[ "$(notes /add)" = 1 ] || untried "the app stores nothing"
echo '# a change' >>shop/app.py
ends_with 0 'version 2 of shop is in use' ship 1 shop
count=$(notes /)
[ "$count" = 1 ] || wrong "the app has '$count' of 1 notes; init wrote $(grep ^shared shop/supvisors.conf)"
right "the note has survived the deploy"
