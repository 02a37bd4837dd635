#!/bin/bash
# Like Rails with force_ssl, the app redirects plain HTTP, and one of its services has a wrong port. deploy warns of both.
# With check_headers the check reaches the page. deploy says what the page answers, and fails if it works only once.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
[program:web]
command=python3 site_.py
port=$((port + 10))
service=web,admin:$((port + 11))
ready_check=http://127.0.0.1:%(port)d/posts
alive_period=1
X
cat >v1/site_.py <<X
import http.server, os
def page():
    try: os.remove("$d/flags/once")
    except OSError: return 500
    return 200
class Site(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_): pass
    def do_GET(self):
        self.send_response(page() if self.headers["X-Forwarded-Proto"] == "https" else 301)
        self.send_header("Location", "https://" + self.headers["Host"] + self.path); self.end_headers()
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Site).serve_forever()
X
bare
must 0 ship 1 v1
grep -q 'warning.*redirect.*X-Forwarded-Proto' <<<"$said" || wrong "deploy does not warn of the redirect: $said"
grep -q 'warning.*refuses connections.*service admin' <<<"$said" || wrong "deploy does not warn of the closed port: $said"
echo 'check_headers=X-Forwarded-Proto: https, X-Pass: hunter2' >>v1/supvisors.conf
ship 1 v1 >deploy.out 2>&1 &
deploy=$!
await "deploy does not say what it waits for" grep -q 'waiting for shop:web_0.*/posts.*HTTP status 500' deploy.out
touch flags/once
wait $deploy && wrong "a version whose check passes only once is in use"
grep -q withdrawn deploy.out || wrong "the version is not withdrawn: $(cat deploy.out)"
! grep hunter2 deploy.out || wrong "deploy shows the value of a header"
right "deploy warns of checks that prove little, says what it waits for, and keeps checking"
