# shellcheck shell=bash
# The common part of the cases of the ingress. Source it after lib.bash; it sources apps.bash. It needs root, curl, openssl, jq and ss.
# Each case starts again with a network, mounts and pids of its own. So it reaches no real authority, and no ingress outlives it.
declare d nodes own
if [ -z "$CASE_APART" ]; then
	apart=(unshare --net --mount --pid --fork --kill-child --mount-proc)
	"${apart[@]}" true 2>/dev/null || skip "needs root"
	rmdir "$d"
	# Daemons in one cgroup tell their programs' cgroups apart by their own pids. With other pids, a daemon would
	# remove or kill the cgroups of other tests, so the case also needs a cgroup of its own.
	cgroup=$(findmnt -nt cgroup2 -o TARGET | tail -n 1)
	cgroup=${cgroup:+$cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/case-$$}
	trap 'find "$cgroup" -depth -type d -delete 2>/dev/null' EXIT
	(
		mkdir "$cgroup" 2>/dev/null && echo 0 >"$cgroup/cgroup.procs"
		CASE_APART=1 exec "${apart[@]}" bash "$0" "$@"
	)
	exit
fi
unset CASE_APART SSL_CERT_FILE SSL_CERT_DIR {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
ip link set lo up
# shellcheck source=test/blackbox/cases/apps.bash
. "$(dirname "$0")/../apps.bash"
shop=shop.example.test acme=none
install -m 666 /dev/null "$d/hits"

# ---- Nodes. gates [LINES] writes all of them: node N has HTTP at 808N, and HTTPS at 844N or as $https says. LINES go to [ingress].
gate() { member "$1" <<<"[ingress]"$'\n'"http=127.0.0.1:808$1"$'\n'"https=${https:-127.0.0.1:844$1}"$'\n'"acme=$acme"$'\n'"$2"; }
gates() {
	local i
	for i in $(seq "$nodes"); do gate "$i" "$1"; done
}
web_port() { echo "808$1"; }
listens() { [ -n "$(ss -Htln "sport = :$1")" ]; }
not() { ! "$@"; }
# ingress_of N: the process that answers a new connection.
ingress_of() (
	exec 3<>"/dev/tcp/127.0.0.1/$(web_port "$1")"
	printf 'GET /.well-known/supvisors/up HTTP/1.1\r\nHost: x\r\n\r\n' >&3
	read -r -t "$PATIENCE" <&3
	asker=$BASHPID
	from=$(ss -Htnp "dport = :$(web_port "$1")" | awk "/pid=$asker,/"'{sub(/.*:/, "", $4); print $4}')
	ss -Htnp "sport = :$(web_port "$1") and dport = :$from" | grep -oP 'pid=\K[0-9]+' | head -n 1
)
# has_new_ingress N PID: another process than this one answers.
has_new_ingress() { gives '^[0-9]+' ingress_of "$1" && [ "${got% }" != "$2" ]; }
power_cut() {
	local p
	p=$(ingress_of "$1")
	off "$1"
	kill -9 "$p" 2>/dev/null
}

# ---- The back end. site CODE is app CODE with a web server as bin/web. It listens on 127.0.0.1:$PORT, and a stop signal ends it at once. Its arguments:
#   delay=S  listens after S seconds     never  ends with 1     sick[=N]  / answers (each Nth time) with 500     rude  / closes without an answer
#   hung  / never answers     warm=S  / answers with 503 for S seconds
#   strict   refuses a Host other than the shop's
# Its pages:  /echo  the request as JSON     /status/N     /hold/KEY  waits for flags/KEY     /stream/KEY  one event, and one more after flags/KEY
#   /ws  a WebSocket     /drop/KEY  closes without an answer, the first time     /asset/CODE  404 in other versions     any other: "NAME CODE NODE"
site() {
	app "$1"
	{
		printf '#!/usr/bin/env python3\nD, CODE = "%s", "%s"\n' "$d" "$1"
		cat <<-'X'
			import base64, hashlib, http.server, itertools, json, os, signal, socketserver, sys, time
			arg, env, pid, turns = dict((a + '=').split('=')[:2] for a in sys.argv[1:]), os.environ, os.getpid(), itertools.count(1)
			name, node, ready = env.get('SUPERVISOR_PROCESS_NAME', '?'), env.get('CASE_NODE', '?'), False
			arg.update((a + '=').split('=')[:2] for key in (CODE, node) if os.path.exists(f := f'{D}/flags/args-{key}') for a in open(f).read().split())
			warm_at = time.monotonic() + float(arg.get('warm', 0))
			def add(file, text):
			    fd = os.open(f'{D}/{file}', os.O_WRONLY | os.O_APPEND | (os.O_CREAT if '/' in file else 0), 0o644); os.write(fd, (text + '\n').encode()); os.close(fd)
			def event(what): add('events', f'{time.time():.3f} {what} {name} {node} {CODE} {pid}')
			def end(*_):
			    if ready: event('down')
			    event('gone'); os._exit(0)
			def wait(key):
			    while not os.path.exists(f'{D}/flags/{key}'): time.sleep(0.05)
			class Page(http.server.BaseHTTPRequestHandler):
			    protocol_version, disable_nagle_algorithm = 'HTTP/1.1', True
			    def log_message(self, *a): pass
			    def head(self, status, *lines): self.wfile.write('\r\n'.join([f'HTTP/1.1 {status} X', *lines, '', '']).encode())
			    def answer(self, status, text=f'{name} {CODE} {node}'): self.head(status, f'Content-Length: {len(text)}'); self.wfile.write(text.encode())
			    def do_GET(self):
			        page, key = (self.path.split('?')[0].split('/') + [''])[1:3]
			        if page in ('hold', 'drop', 'note'): add('hits', f'{key} {name} {pid}')
			        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
			        if 'strict' in arg and not self.headers['Host'].lower().startswith('shop.example.test'): return self.answer(400)
			        if page == 'hold': wait(key)
			        if page == '' and 'rude' in arg or page == 'drop' and open(f'{D}/hits').read().split().count(key) == 1: self.close_connection = True
			        elif page == '' and 'sick' in arg and next(turns) % int(arg['sick'] or 1) == 0: self.answer(500)
			        elif page == '' and 'hung' in arg: wait('forever')
			        elif page == '' and time.monotonic() < warm_at: self.answer(503)
			        elif page == 'status': self.answer(int(key))
			        elif page == 'asset': self.answer(200 if key == CODE else 404)
			        elif page == 'echo':
			            headers = {k.lower(): ', '.join(self.headers.get_all(k)) for k in self.headers}
			            self.answer(200, json.dumps({**headers, 'url': self.path, 'sum': hashlib.sha256(body).hexdigest()}))
			        elif page == 'stream':
			            self.head(200, 'Content-Type: text/event-stream; charset=utf-8', 'Connection: close'); self.close_connection = True
			            self.wfile.write(b'data: first\n\n'); wait(key); self.wfile.write(b'data: last\n\n')
			        elif page == 'ws':
			            proof = base64.b64encode(hashlib.sha1((self.headers['Sec-WebSocket-Key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11').encode()).digest())
			            self.head(101, 'Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Accept: ' + proof.decode()); self.close_connection = True
			            while self.rfile.read(7): self.wfile.write(b'\x81\x01x')
			        else: self.answer(200)
			    do_POST = do_GET
			class Server(socketserver.ThreadingTCPServer):
			    allow_reuse_address, request_queue_size = True, 128
			    def handle_error(self, *a): pass
			signal.signal(signal.SIGTERM, end); add(f'facts/{pid}', json.dumps(dict(env))); event('begin')
			if 'never' in arg: sys.exit('this version does not start')
			time.sleep(float(arg.get('delay', 0)))
			add(f'live/{pid}', f'{name} {node} {CODE} {env["PORT"]} {env.get("SUPERVISOR_RELEASE", 0)} {pid}'); event('up'); ready = True
			Server(('127.0.0.1', int(env['PORT'])), Page).serve_forever()
		X
	} >"$d/$1/bin/web"
}
# version CODE [ARGUMENTS [LINES...]]: the shop with one program. Its domain is $domain, or the shop's without TLS. $own goes to [app:shop].
version() { site "$1" < <(printf '%s\n' "[app:${name:-shop}]" "$own" '[program:web]' "command=./bin/web $2" "domain=${domain:-http://$shop}" "${@:3}"); }
# from_now_on ARGUMENTS KEY...: the servers that start with these codes, or on these nodes, get further arguments. Others get none.
from_now_on() {
	local key
	rm -f "$d"/flags/args-*
	for key in "${@:2}"; do echo "$1" >"$d/flags/args-$key"; done
}
# launch CODE: the first deploy.
launch() { must 0 ship 1 "$1"; }
unset name own domain https host
hits() { grep -c "^$1 " "$d/hits"; }
# stopping REPLICA [N]: node N, which has the replica, shows it as STOPPING.
stopping() { sv "${2:-1}" status | grep -qE "^$1 +STOPPING"; }

# ---- Clients. ask N PATH [CURL...] prints "BODY STATUS" from node N, for $host or the shop. tls does so over HTTPS, and trusts $d/root.pem.
ask() { curl -s -m 60 --path-as-is -w ' %{http_code}' -H "Host: ${host:-$shop}" "${@:3}" "http://127.0.0.1:$(web_port "$1")$2"; }
tls() { curl -s -m 60 -w ' %{http_code}' --cacert "$d/root.pem" --connect-to "::127.0.0.1:844$1" "${@:3}" "https://${host:-$shop}$2"; }
# gives PATTERN COMMAND...: its output ends with this regular expression. expect WHAT PATTERN COMMAND... ends the case if not.
gives() {
	got=$("${@:2}" | tr '\r\n' '  ')
	[[ $got =~ $1\ *$ ]]
}
expect() { gives "${@:2}" || wrong "$1: '${got:$((${#got} > 130 ? ${#got} - 130 : 0))}', not '$2'"; }
# echoed FILTER COMMAND...: a part of the request as the back end has received it.
echoed() { "${@:2}" -w '' | jq -r "$1"; }
serial() { timeout "$PATIENCE" openssl s_client -connect "127.0.0.1:844$1" -servername "${host:-$shop}" </dev/null 2>/dev/null | openssl x509 -noout -serial 2>/dev/null; }
# hold N KEY: a POST that stays open. release KEY PATTERN lets it end, and checks its answer.
hold() {
	ask "$1" "/hold/$2" -d x >"$d/held-$2" &
	await "a request does not reach the back end" hits "$2"
}
release() {
	touch "$d/flags/$1"
	soon grep -qE ' [0-9]{3}$' "$d/held-$1"
	expect "the request that was under way" "$2" cat "$d/held-$1"
}
# behind COMMAND... runs it in the background, and joined STATUSES waits for it.
behind() {
	"$@" >"$d/behind" 2>&1 &
	job=$! job_text="$*"
}
joined() {
	wait "$job"
	local s=$?
	said=$(<"$d/behind")
	[[ $s =~ ^($1)$ ]] || wrong "'${job_text//$d\//}' ends with $s, not $1: $(tail -n 2 <<<"$said" | paste -sd' ')"
}
# traffic N...: about 30 GETs and POSTs a second at these nodes, on new and on kept connections, for 200 s at most. The client never repeats one.
# $d/answers gets lines "STATUS METHOD BODY". calm ends the traffic. clean WHAT: all answers so far, and ten more, have status 200.
traffic() {
	: >"$d/answers"
	rm -f "$d/calm"
	local i ports=()
	for i; do ports+=("$(web_port "$i")"); done
	python3 - "$d" "$shop" "${ports[@]}" <<-'X' &
		import http.client, os, sys, threading, time
		d, host, *ports = sys.argv[1:]; end = time.time() + 200
		def client(port, keep):
		    c = http.client.HTTPConnection('127.0.0.1', int(port), timeout=45)
		    for turn in range(4000):
		        if time.time() > end or os.path.exists(d + '/calm'): return
		        method, body = ('POST', b'order=1') if turn % 2 else ('GET', None)
		        try: c.request(method, '/', body, {'Host': host}); r = c.getresponse(); line = f'{r.status} {method} ' + ' '.join(r.read().decode().split())[:60]
		        except Exception as e: line = f'none {method} {e!r}'; c.close()
		        with open(d + '/answers', 'a') as f: f.write(line + '\n')
		        if not keep: c.close()
		        time.sleep(0.06 * len(ports))
		for port in ports:
		    for keep in (0, 1): threading.Thread(target=client, args=(port, keep)).start()
	X
	clients=$!
	flowing
}
answered() { [ "$(wc -l <"$d/answers")" -ge "$1" ]; }
flowing() { await "the requests hang" answered $(($(wc -l <"$d/answers") + ${1:-10})); }
calm() {
	touch "$d/calm"
	wait "$clients"
}
clean() {
	flowing
	! grep -qv '^200 ' "$d/answers" || wrong "$1: $(grep -cv '^200 ' "$d/answers") of $(wc -l <"$d/answers") requests failed, first: $(grep -v -m 1 '^200 ' "$d/answers")"
}
# websocket N: opens one, and sends five messages a second for 200 s at most. talks: it still gets answers.
websocket() {
	: >"$d/ws"
	python3 - "$(web_port "$1")" "${host:-$shop}" >>"$d/ws" 2>/dev/null <<-'X' &
		import socket, sys, time
		s = socket.create_connection(('127.0.0.1', int(sys.argv[1])), 30); f = s.makefile('rb')
		s.sendall(f'GET /ws HTTP/1.1\r\nHost: {sys.argv[2]}\r\nConnection: keep-alive, Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {"A" * 22}==\r\n\r\n'.encode())
		assert b' 101' in f.readline()
		while f.readline().strip(): pass
		for _ in range(1000): s.sendall(b'\x81\x81\0\0\0\0x'); assert f.read(3) == b'\x81\x01x'; print(flush=True); time.sleep(0.2)
	X
	talks || wrong "a WebSocket does not work"
}
talks() {
	local n
	n=$(wc -l <"$d/ws")
	soon has_talked $((n + 2))
}
has_talked() { [ "$(wc -l <"$d/ws")" -ge "$1" ]; }

# ---- Certificates. selfmade FILE NAMES writes FILE.crt and FILE.key.
selfmade() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj "/CN=${1##*/}" -addext "subjectAltName=$2" -keyout "$1.key" -out "$1.crt" 2>/dev/null; }
# with_authority, before gates: the nodes use Pebble (Debian's package pebble, or $PEBBLE). The shop and www resolve; no other name does.
with_authority() {
	command -v "${PEBBLE:=pebble}" >/dev/null || untried "pebble is not installed"
	selfmade "$d/pebble" IP:127.0.0.1
	export SSL_CERT_FILE=$d/pebble.crt
	acme=https://127.0.0.1:14000/dir
	echo "127.0.0.1 localhost $(hostname) $shop www.example.test" >"$d/hosts"
	echo 'nameserver 127.0.0.1' >"$d/resolv.conf"
	mount --bind "$d/hosts" /etc/hosts && mount --bind "$d/resolv.conf" /etc/resolv.conf || untried "mount is refused"
}
# authority [SECONDS] starts it; certificates last so long. Its three checks of a name go to the nodes in turn, as with round-robin DNS.
authority() {
	python3 - "$nodes" <<-'X' &
		import itertools, select, socket, socketserver, sys
		count, turns = int(sys.argv[1]), itertools.count()
		class Relay(socketserver.BaseRequestHandler):
		    def handle(self):
		        first = next(turns)
		        for k in range(count):
		            try: node = socket.create_connection(('127.0.0.1', 8081 + (first + k) % count))
		            except OSError: continue
		            while (ready := select.select([node, self.request], [], [], 20)[0]) and (data := ready[0].recv(65536)):
		                (self.request if ready[0] is node else node).sendall(data)
		            return
		socketserver.ThreadingTCPServer(('127.0.0.1', 80), Relay).serve_forever()
	X
	jq -n --arg f "$d/pebble" --argjson s "${1:-7776000}" '{pebble: {listenAddress: "127.0.0.1:14000", managementListenAddress: "127.0.0.1:14001", httpPort: 80, tlsPort: 443,
		certificate: "\($f).crt", privateKey: "\($f).key", certificateValidityPeriod: $s, profiles: {default: {description: "x", validityPeriod: $s}}}}' >"$d/pebble.json"
	PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 PEBBLE_WFE_NONCEREJECT=0 "$PEBBLE" -config "$d/pebble.json" >"$d/pebble.log" 2>&1 &
	soon curl -sf --cacert "$d/pebble.crt" -o "$d/root.pem" https://127.0.0.1:14001/roots/0 && soon listens 80 && soon listens 14000 ||
		untried "pebble does not start: $(tail -n 1 "$d/pebble.log")"
}
issued() { grep -c 'Issued certificate serial' "$d/pebble.log"; }
# secured N...: these nodes serve the site with one and the same valid certificate.
secured() {
	local i
	for i; do gives ' 200' tls "$i" / && [ "$(serial "$i")" = "$(serial "$1")" ] || return 1; done
}
doctor_names() { sv "$1" doctor 2>&1 | grep -qF "$2"; }

# ---- nginx. start_nginx PORT starts one with the standard input as its http block, and waits for this port.
start_nginx() {
	local kind
	mkdir "$d/nginx"
	{
		echo 'daemon off; pid nginx.pid; events {} http { access_log off;'
		for kind in client_body fastcgi proxy scgi uwsgi; do echo "${kind}_temp_path $kind;"; done
		cat
		echo '}'
	} >"$d/nginx/nginx.conf"
	/usr/sbin/nginx -e stderr -p "$d/nginx" -c nginx.conf 2>"$d/nginx/errors" &
	soon listens "$1" || untried "nginx does not start: $(tail -n 1 "$d/nginx/errors")"
}
