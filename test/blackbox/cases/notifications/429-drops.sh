#!/bin/bash
# A chat limits the rate of messages, and answers 429 with Retry-After, as Slack and Discord do. Here it refuses the
# first two attempts, takes one message, and then takes none for a second. docs/operate/monitoring.md says that 429 drops no
# message. Both failures should arrive. CONTROL=1 has no last pause.
. "$(dirname "$0")/../lib.bash"
python3 - "$d" "${CONTROL:-0}" <<'X' &
import http.server, json, sys, time
folder, control = sys.argv[1], sys.argv[2] != '0'
class Hook(http.server.BaseHTTPRequestHandler):
    attempts, taken = 0, -9
    def log_message(self, *a): pass
    def do_POST(self):
        text = json.loads(self.rfile.read(int(self.headers['Content-Length'])))['text']
        Hook.attempts += 1
        busy = Hook.attempts <= 2 or not control and time.monotonic() - Hook.taken < 1
        if not busy: Hook.taken = time.monotonic()
        with open(folder + ('/refused' if busy else '/told'), 'a') as f: f.write(text + '\n')
        self.send_response(429 if busy else 200); self.send_header('Retry-After', '1'); self.send_header('Content-Length', '0'); self.end_headers()
http.server.HTTPServer(('127.0.0.1', 32792), Hook).serve_forever()
X
soon bash -c 'exec 3<>/dev/tcp/127.0.0.1/32792' || untried "the webhook does not start"
conf <<X
[notify:chat]
url=http://127.0.0.1:32792/hook
gather=0
[program:database]
command=false
startretries=0
[program:shop]
command=sh -c 'until [ -e $d/refused ]; do sleep 0.1; done; exit 1'
startsecs=100
startretries=0
X
up
soon eval 'grep -q database "$d/told" && grep -q shop "$d/told"' && right "both failures were told"
wrong "the chat never hears of database: $(grep -a notify "$d/d.log" | tail -n 1 | cut -d' ' -f3-)"
