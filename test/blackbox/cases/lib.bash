# shellcheck shell=bash
# The common part of the cases. It gives each case a folder ($d) and ends every process that the case has started.
: "${SUPERVISORD:?set it to the daemon}" "${SUPERVISORCTL:?set it to the control shell}"
d=$(mktemp -d)
export CASE_FOLDER=$d
daemons=()
finish() {
	exec 2>/dev/null
	kill "${daemons[@]}"
	for _ in $(seq 20); do
		kill -0 "${daemons[@]}" || break
		sleep 0.1
	done
	# shellcheck disable=SC2013 # These paths have no spaces.
	for file in $(grep -lsaF "CASE_FOLDER=$d" /proc/[0-9]*/environ); do
		process=${file//[!0-9]/}
		[ "$process" = $$ ] || kill -9 "$process"
	done
	# shellcheck disable=SC2046 # Each pid is an argument.
	kill -9 $(jobs -p)
	# "wait" has no timeout, and would also wait for process substitutions. One surviving process would hang the case.
	for _ in {1..250}; do
		[ -n "$(jobs -pr)" ] || break
		sleep 0.02
	done
	rm -rf "$d"
}
trap finish EXIT

# right TEXT and wrong TEXT end the case with its verdict. TEXT says what the case saw.
right() {
	echo "right: $*" | cut -c1-250
	exit 0
}
wrong() {
	echo "wrong: $*" | cut -c1-290
	exit 1
}
# timed_out TEXT and untried TEXT fail the case without a verdict: a wait has expired, or the setup has failed.
# "test/blackbox/run --retry" repeats only a case that ends with their status.
timed_out() {
	echo "timed out: $*" | cut -c1-290
	exit 75
}
untried() {
	echo "the case could not be tried: $*" | cut -c1-290
	exit 75
}
# skip REASON: ends a case that this machine cannot try. The runner prints the reason.
skip() {
	echo "$*"
	exit 77
}

# ends_with STATUS PATTERN COMMAND...: the case fails unless the command exits with this status and its output matches
# the extended regular expression, in which a dot also matches a newline. $said is the output.
ends_with() {
	said=$("${@:3}" 2>&1)
	local status=$?
	[[ $status == "$1" && $said =~ $2 ]] && return
	echo "$said"
	wrong "expected status $1 and '$2', but '${*:3:3}' ends with $status: $(tail -n 1 <<<"$said")"
}

# PATIENCE is the number of seconds that a wait for success may take.
PATIENCE=60

# soon [SECONDS] COMMAND...: repeats the command until it succeeds, and fails if the time runs out.
# Pass SECONDS only if the deadline is what the case asserts, or if the command is expected never to succeed.
# A wait for success backs off to half a second. A shorter wait keeps its pace, so that it misses nothing.
soon() {
	local soon_start=$SECONDS soon_limit=$PATIENCE soon_waited
	if [[ -n $1 && $1 != *[!0-9]* ]]; then
		soon_limit=$1
		shift
	fi
	until "$@" >/dev/null 2>&1; do
		soon_waited=$((SECONDS - soon_start))
		((soon_waited < soon_limit)) || return 1
		sleep "0.$((soon_limit < PATIENCE || soon_waited < 1 ? 1 : soon_waited < 5 ? soon_waited : 5))"
	done
}

# follow FILE PATTERN COMMAND...: runs a command such as "tail -f" until it ends or its output in FILE matches the pattern.
# It succeeds if the output matches.
follow() {
	local client
	: >"$1"
	"${@:3}" >>"$1" 2>&1 &
	client=$!
	soon printed_or_exited "$1" "$2" $client
	kill $client 2>/dev/null
	grep -qE "$2" "$1"
}
printed_or_exited() { grep -qE "$2" "$1" || ! kill -0 "$3"; }

# conf [LINES]: writes the configuration file. LINES go to [supervisord], the standard input has the programs.
conf() {
	cat >"$d/s.conf" <<-X
		[unix_http_server]
		file=$d/s.sock
		[supervisord]
		logfile=$d/d.log
		pidfile=$d/d.pid
		childlogdir=$d
		$1
		[rpcinterface:supervisor]
		supervisor.rpcinterface_factory = supervisor.rpcinterface:make_main_rpcinterface
		[supervisorctl]
		serverurl=unix://$d/s.sock
	X
	cat >>"$d/s.conf"
}
ctl() { "$SUPERVISORCTL" -c "$d/s.conf" "$@" 2>&1; }
# ctl_on_terminal ARGS...: like ctl, but on a terminal, where the client adds advice.
ctl_on_terminal() { on_terminal "$SUPERVISORCTL" -c "$d/s.conf" "$@"; }
on_terminal() { python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' "$@" </dev/null | tr -d '\r'; }
check() { "$SUPERVISORD" check -c "$d/s.conf" 2>&1; }
# up: starts the daemon in the foreground and waits until it answers. $pid is its process.
up() {
	"$SUPERVISORD" -n -c "$d/s.conf" >>"$d/out" 2>&1 &
	pid=$!
	daemons+=("$pid")
	soon answers_or_exited || timed_out "the daemon does not answer: $(tail -n 1 "$d/out")"
	kill -0 "$pid" 2>/dev/null || wrong "the daemon does not start: $(tail -n 1 "$d/out")"
}
answers_or_exited() { answers || ! kill -0 "$pid"; }
answers() { ctl pid | grep -qE '^[0-9]+$'; }
state() { ctl status "$1" | awk '{print $2; exit}'; }
is() { [[ $(state "$1") =~ ^($2)$ ]]; }
# reach PROGRAM STATE [SECONDS]: waits for a state that the case needs.
reach() { soon "${3:-$PATIENCE}" is "$1" "$2" || untried "$1 is $(state "$1"), not $2"; }

# receiver PORT [LIMIT [REDIRECT]]: a webhook. It refuses texts of more than LIMIT characters with status 400. With REDIRECT
# (301, 302, 303) it leads every POST to another page. What it accepts is in $d/told, one message a line.
receiver() {
	python3 - "$d/told" "$@" <<-'X' &
		import http.server, json, sys
		told, port, limit, redirect = sys.argv[1], int(sys.argv[2]), *map(int, (sys.argv[3:] + ['0', '0'])[:2])
		class Hook(http.server.BaseHTTPRequestHandler):
		    def log_message(self, *a): pass
		    def answer(self, status, **headers):
		        self.send_response(status)
		        for name, value in {**headers, 'Content-Length': '0'}.items(): self.send_header(name, value)
		        self.end_headers()
		    def do_GET(self): self.answer(200)
		    def do_POST(self):
		        text = json.loads(self.rfile.read(int(self.headers['Content-Length'])))['text']
		        if redirect and self.path != '/page': return self.answer(redirect, Location='/page')
		        if limit and len(text) > limit: return self.answer(400)
		        with open(told, 'a') as f: f.write(text.replace('\n', ' | ') + '\n')
		        self.answer(200)
		http.server.ThreadingHTTPServer(('127.0.0.1', port), Hook).serve_forever()
	X
	soon bash -c "exec 3<>/dev/tcp/127.0.0.1/$1" || untried "the webhook does not start"
}

# A case may set these: login is the username and password lines of each node's port, as is the flags of its client.
declare port nodes login as
# start sets these to the pids of the nodes.
# shellcheck disable=SC2034
declare node1 node2 node3

# Clusters: a case sets $port and $nodes. node N [LINES] writes the configuration of node N at port $port+N: LINES go to
# [rpcinterface:supvisors], the standard input has the programs. start N starts the node, at N ARGS... is its control shell.
node() {
	local i list=
	for i in $(seq "$nodes"); do list+=",<n$i>127.0.0.1:$((port + i))"; done
	mkdir -p "$d/$1"
	cat >"$d/$1/s.conf" <<-X
		[inet_http_server]
		port=127.0.0.1:$((port + $1))
		$login
		[supervisord]
		logfile=$d/$1/d.log
		pidfile=$d/$1/d.pid
		childlogdir=$d/$1
		[rpcinterface:supvisors]
		supvisors_list=${list#,}
		synchro_options=LIST
		$2
	X
	cat >>"$d/$1/s.conf"
}
start() {
	"$SUPERVISORD" -n -s -c "$d/$1/s.conf" >>"$d/$1/out" 2>&1 &
	daemons+=($!)
	eval "node$1=$!"
}
at() {
	local n=$1
	shift
	# shellcheck disable=SC2086 # $as has several flags.
	"$SUPERVISORCTL" -s "http://127.0.0.1:$((port + n))" $as "$@" 2>&1
}
# The cluster is complete and at rest, as each node sees it.
settled() {
	local i
	for i in $(seq "$nodes"); do
		at "$i" sstate | grep -q OPERATION && [ "$(at "$i" instance_status | grep -c ' RUNNING ')" = "$nodes" ] || return 1
	done
}
cluster() {
	local i
	for i in $(seq "$nodes"); do start "$i"; done
	soon settled || untried "the cluster is not complete"
}
rules() { echo "<root>$1</root>" >"$d/rules.xml"; }
