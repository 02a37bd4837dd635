# shellcheck shell=bash
# The common part of the cases about the data of apps. Source it after lib.bash; it sources ingress.bash. The truth comes from the databases.
# A power cut here kills processes, and leaves the page cache alone. So these cases do not notice a missing fsync.
# shellcheck source=ingress.bash
. "$(dirname "${BASH_SOURCE[0]}")/ingress.bash"
install -m 666 /dev/null "$d/answers"
install -m 666 /dev/null "$d/own-writes"

# store CODE [ARGUMENTS [LINES...]]: the shop as a web app with SQLite. $own goes to [app:shop], LINES to the program. Its arguments:
#   db=FILE  default data/shop.db     files=FOLDER  default uploads     state  keeps the uploads in $STATE_DIRECTORY     mb=N  the size of a new database
#   mode=delete  a rollback journal, not WAL     lazy  makes no checkpoint     setup  only creates the database     write=NAME  orders until calm, without HTTP
#   farewell  orders once more when it is stopped     beat  counts in flags/beat-PID
# POST /KEY is an order: for a KEY that ends in 0 it writes an upload, then it commits a row, and then it answers with its node.
# With flags/bad-NODE it orders once and ends with 1. Orders without HTTP are acknowledged in $d/own-writes. Running on two nodes adds a line to $d/twice.
store() {
	app "$1" < <(printf '%s\n' '[app:shop]' "$own" '[program:web]' "command=./bin/web $2" "domain=http://$shop" "${@:3}")
	{
		printf '#!/usr/bin/env python3\nD, CODE = "%s", "%s"\n' "$d" "$1"
		cat <<-'X'
			import fcntl, glob, http.server, itertools, json, os, random, signal, socketserver, sqlite3, sys, threading, time
			arg, env, pid, turn = dict((a + '=').split('=')[:2] for a in sys.argv[1:]), os.environ, os.getpid(), threading.RLock()
			name, node = env.get('SUPERVISOR_PROCESS_NAME', '?'), env.get('CASE_NODE', '?')
			path, files = os.path.abspath(arg.get('db', 'data/shop.db')), env['STATE_DIRECTORY'] if 'state' in arg else os.path.abspath(arg.get('files', 'uploads'))
			def add(file, text):
			    fd = os.open(f'{D}/{file}', os.O_WRONLY | os.O_APPEND | (os.O_CREAT if '/' in file else 0), 0o644); os.write(fd, (text + '\n').encode()); os.close(fd)
			def event(what): add('events', f'{time.time():.3f} {what} {name} {node} {CODE} {pid}')
			def order(key):
			    if key.endswith('0'):
			        os.makedirs(files, exist_ok=True)
			        with open(f'{files}/upload-{key}', 'w') as f: f.write(key * 99)
			    with turn, db:
			        db.execute('begin immediate'); db.execute('insert into orders values (?)', (key,))
			        db.execute('update stock set sold = sold + 1 where id = 1 + ? % (select max(id) from stock)', (random.getrandbits(30),))
			def own(key): order(key); add('own-writes', f'200 {key} {node}')
			def end(*_):
			    event('down')
			    if 'farewell' in arg: own(f'farewell-{pid}-0')
			    turn.acquire(); event('gone'); os._exit(0)
			def beat():
			    fd = os.open(f'{D}/flags/beat-{pid}', os.O_WRONLY | os.O_CREAT, 0o644)
			    for n in itertools.count(): os.pwrite(fd, b'%d' % n, 0); time.sleep(0.005)
			class Page(http.server.BaseHTTPRequestHandler):
			    def log_message(self, *a): pass
			    def do_GET(self): self.wfile.write(f'HTTP/1.0 200 OK\r\nContent-Length: {len(node)}\r\n\r\n{node}'.encode())
			    def do_POST(self): self.rfile.read(int(self.headers.get('Content-Length', 0))); order(self.path[1:]); self.do_GET()
			class Server(socketserver.ThreadingTCPServer):
			    allow_reuse_address, request_queue_size = True, 128
			    def handle_error(self, *a): pass
			if 'setup' not in arg:
			    fcntl.flock(os.open(f'{D}/locks/on-{node}', os.O_RDONLY | os.O_CREAT, 0o644), fcntl.LOCK_SH)
			    for other in set(glob.glob(f'{D}/locks/on-*')) - {f'{D}/locks/on-{node}'}:
			        try:
			            with open(other) as f: fcntl.flock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
			        except OSError: add('twice', f'{name} on {node} beside {other.split("-")[-1]}')
			    add(f'facts/{pid}', json.dumps({**env, 'cwd': os.getcwd(), 'db': path, 'files': files})); event('begin')
			os.makedirs(os.path.dirname(path), exist_ok=True)
			db = sqlite3.connect(path, timeout=30, isolation_level=None, check_same_thread=False)
			for _ in range(100):  # a change of the journal mode does not wait for a lock
			    try: db.execute(f'pragma journal_mode = {arg.get("mode", "wal")}'); break
			    except sqlite3.OperationalError: time.sleep(0.1)
			db.executescript(f'pragma synchronous = off; pragma wal_autocheckpoint = {0 if "lazy" in arg else 8}; begin immediate;'
			    'create table if not exists orders (key text primary key); create table if not exists stock (id integer primary key, sold int, picture blob);'
			    f'with recursive n(i) as (select 1 union all select i + 1 from n where i < {int(arg.get("mb", 0)) * 250 + 9})'
			    'insert into stock select i, 0, zeroblob(3900) from n where not exists (select 1 from stock); commit')
			if 'setup' in arg: db.close(); sys.exit(0)
			if 'write' in arg:
			    for n in range(20000):
			        if os.path.exists(f'{D}/calm'): break
			        own(f'{arg["write"]}-{pid}-{n}'); time.sleep(0.01)
			    sys.exit(0)
			if os.path.exists(f'{D}/flags/bad-{node}'): own(f'bad-{pid}-0'); sys.exit('the shop does not start on this node')
			if 'beat' in arg: threading.Thread(target=beat, daemon=True).start()
			signal.signal(signal.SIGTERM, end); server = Server(('127.0.0.1', int(env['PORT'])), Page)
			add(f'live/{pid}', f'{name} {node} {CODE} {env["PORT"]} {env.get("SUPERVISOR_RELEASE", 0)} {pid}'); event('up')
			server.serve_forever()
		X
	} >"$d/$1/bin/web"
}
# place: the number of the only node with replicas. seat KEY: a fact of the first replica, such as db, files or cwd.
place() {
	local n
	n=$(node_of web | xargs -n 1 | sort -u)
	[[ $n =~ ^[0-9]$ ]] && echo "$n"
}
seat() { fact "$(pid_of web | cut -d' ' -f1)" "$1"; }

# ---- Orders. buy N KEY: one, through node N. orders N...: about 40 a second through these nodes, until calm. The client never repeats one.
# $d/answers gets lines "STATUS KEY NODE", so flowing, clean and calm of ingress.bash apply. acknowledged prints the keys that must not be lost.
buy() {
	expect "an order through n$1" ' 200' ask "$1" "/$2" -d x
	echo "200 $2 ${got%% *}" >>"$d/answers"
}
orders() {
	rm -f "$d/calm"
	local i ports=()
	for i; do ports+=("$(web_port "$i")"); done
	python3 - "$d" "$shop" "${ports[@]}" <<-'X' &
		import http.client, os, sys, threading, time
		d, host, *ports = sys.argv[1:]; end = time.time() + 200
		def client(port, k):
		    for n in range(9000):
		        if time.time() > end or os.path.exists(d + '/calm'): return
		        key, c = f'web-{os.getpid()}-{port}-{k}-{n}', http.client.HTTPConnection('127.0.0.1', int(port), timeout=45)
		        try: c.request('POST', '/' + key, b'x', {'Host': host}); r = c.getresponse(); line = f'{r.status} {key} ' + ' '.join(r.read().decode().split())[:60]
		        except Exception as e: line = f'none {key} {e!r}'
		        with open(d + '/answers', 'a') as f: f.write(line + '\n')
		        c.close(); time.sleep(0.04 * len(ports))
		for port in ports:
		    for k in (0, 1): threading.Thread(target=client, args=(port, k)).start()
	X
	clients=$!
	flowing
}
acknowledged() { cat "$d/answers" "$d/own-writes" | awk '$1 == 200 && NF > 2 {print $2}'; }
selling() {
	local n
	n=$(grep -c '^200 ' "$d/answers")
	await "${2:-40}" "$1" eval '[ "$(grep -c "^200 " "$d/answers")" -ge $((n + 10)) ]'
}

# ---- Databases. rows FILE [FOLDER] prints the keys in a database that nobody writes to, or fails and prints what is wrong. It opens only a copy.
# FOLDER must have, at any depth, the upload of each row that has one.
rows() {
	python3 - "$@" <<-'X'
		import os, shutil, sqlite3, sys, tempfile
		def fail(text): print(text); sys.exit(1)
		file = os.path.realpath(sys.argv[1]); os.path.isfile(file) or fail('there is no database')
		with tempfile.TemporaryDirectory(dir=os.environ['CASE_FOLDER']) as tmp:
		    for end in ('', '-wal', '-journal'): os.path.exists(file + end) and shutil.copyfile(file + end, f'{tmp}/db{end}')
		    try:
		        db = sqlite3.connect(f'{tmp}/db'); result = db.execute('pragma integrity_check').fetchone()[0]
		        result == 'ok' or fail('the database is corrupt: ' + ' '.join(result.split())[:80])
		        keys, (sold,) = [k for k, in db.execute('select key from orders order by 1')], db.execute('select sum(sold) from stock').fetchone()
		    except sqlite3.Error as e: fail(f'the database is corrupt: {e}')
		sold == len(keys) or fail(f'the database has parts of transactions: {len(keys)} orders, but {sold} sold')
		for folder in sys.argv[2:]:
		    found = {f: f'{top}/{f}' for top, _, names in os.walk(folder) for f in names}
		    for key in keys:
		        if key.endswith('0') and not ('upload-' + key in found and open(found['upload-' + key]).read() == key * 99): fail(f'the upload of the row {key} is missing or cut')
		print(*keys, sep='\n')
	X
}
# holds KEYS FILE [FOLDER]: the database is sound, and has each key in the file KEYS. Otherwise $lack says why.
holds() {
	lack=$(rows "${@:2}") || return 1
	local lost
	lost=$(grep -vxFf <(echo "$lack") "$1")
	lack="$(grep -c . <<<"$lost") of $(grep -c . "$1") acknowledged rows are missing, first ${lost%%$'\n'*}"
	[ -z "$lost" ]
}
# has_all [KEYS]: the database and the uploads of the running shop have these keys, or all acknowledged ones. intact WHEN [KEYS] ends the case if not.
has_all() {
	lack="the shop does not run on exactly one node"
	acknowledged >"$d/all"
	place >/dev/null && holds "${1:-$d/all}" "$(seat db)" "$(seat files)/"
}
intact() { soon 5 has_all "$2" || wrong "$1: $lack"; }
# survives N KEYS: some database on the disk of node N has these keys.
survives() {
	local f
	while read -r f; do holds "$2" "$f" && return; done < <(grep -rlsaP '^SQLite format 3\x00' "$d/$1"); return 1
}
# unpacked ARCHIVE KEYS: plain tar unpacks it into $d/unpacked, where some shop.db ($saved) has these keys and its uploads.
unpacked() {
	rm -rf "$d/unpacked"
	mkdir "$d/unpacked"
	lack=$(tar -xzf "$1" -C "$d/unpacked" 2>&1) || return 1
	saved=$(find "$d/unpacked" -type f -name shop.db | head -n 1)
	holds "$2" "${saved:-$d/none}" "$d/unpacked"
}

# ---- Power. blackout N is power_cut, also for a node without an ingress. back N starts it again.
blackout() { if listens "$(web_port "$1")"; then power_cut "$1"; else off "$1"; fi 2>/dev/null; }
back() {
	boot "$@"
	complete
}
# cut_move source|target EVENT: moves the shop under orders, and cuts the power of that node at the first such event of the shop. Then the node returns.
# The shop may end on either node. It has to serve there with every acknowledged row, and must never have run on two.
cut_move() {
	local from to via victim door
	from=$(place)
	to=$(other "$from")
	via=$(other "$from" "$to")
	[ "$1" = source ] && victim=$from || victim=$to
	local when="the $1 of a move lost power at the shop's event '$2'"
	door=$(ingress_of "$victim")
	orders "$via"
	mark
	behind sv "$via" data move shop "n$to"
	for _ in $(seq 4000); do
		seen "$2" web && break
		alive "$job" || break
		sleep 0.01
	done
	seen "$2" web || wrong "the move does not get to the event '$2': $(tail -n 1 "$d/behind")"
	off "$victim"
	kill -9 "$door" 2>/dev/null
	sleep 4
	back "$victim"
	soon 30 dead "$job"
	selling "$when, and has returned, but the shop does not serve"
	calm
	soon 20 has_all || wrong "$when: $lack"
	once
}

# ---- Kept states. advised_state: the name in the first restore command that $said has. states N KIND: the names, newest first.
advised_state() { grep -oP -m 1 'data restore shop --from \K\S+' <<<"$said"; }
states() { sv "$1" data shop -o json | jq -r --arg kind "$2" '.[0].states[]? | select(.kind == $kind).name'; }
