#!/bin/bash
# An app keeps its records in memory, and saves them to one file in data/ after each change, as Node-RED does. With the
# file that init writes, a deploy and a restart lose no request and no acknowledged record, and give no warning.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
mkdir -p shop/data
touch shop/data/.gitkeep
echo 'web: python3 app.py' >shop/Procfile
cat >shop/app.py <<'X'
import http.server, json, os
notes = json.load(open('data/notes.json')) if os.path.exists('data/notes.json') else []
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        text = '\n'.join(notes).encode(); self.send_response(200); self.send_header('Content-Length', len(text)); self.end_headers(); self.wfile.write(text)
    def do_POST(self):
        notes.append(self.path[1:])
        with open(f'data/{os.getpid()}.new', 'w') as f: json.dump(notes, f)
        os.replace(f.name, 'data/notes.json'); self.do_GET()
http.server.HTTPServer(('127.0.0.1', int(os.environ['PORT'])), Page).serve_forever()
X
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop
write() {
	local i
	for ((i = 0; i < 2000; i++)); do
		[ ! -e calm ] || return
		if gives ' 200' ask 1 "/note-$i" -X POST; then echo "note-$i" >>acknowledged; else echo "$got" >>refused; fi
		sleep 0.1
	done
}
write &
writer=$!
await "the app stores nothing" test -s acknowledged
echo '# a change' >>shop/app.py
must 0 sv 1 deploy "$d/shop" --soak 3
[[ $said != *warning* ]] || wrong "the deploy warns: $(grep warning <<<"$said")"
must 0 sv 1 restart --rolling shop:web
touch calm
wait $writer
lost=$(ask 1 / -w '' | sort | comm -13 - <(sort acknowledged) | wc -l)
[ "$lost" = 0 ] || wrong "$lost of $(wc -l <acknowledged) acknowledged records are gone"
[ ! -e refused ] || wrong "$(wc -l <refused) requests have failed, the first with: $(head -n 1 refused)"
right "all $(wc -l <acknowledged) records are there"
