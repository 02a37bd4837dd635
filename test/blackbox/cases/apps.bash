# shellcheck shell=bash
# The common part of the cases about replicas and apps. Source it after lib.bash. A case sets $nodes, and gets the ports $port+1 to $port+19.
# All nodes share one machine. So the daemons are not root: each then keeps its apps beside its own state. The truth comes from the probes.
SUPERVISORD=$(realpath -s "$(command -v "$SUPERVISORD")") SUPERVISORCTL=$(realpath -s "$(command -v "$SUPERVISORCTL")")
me=$(id -un) drop=
if [ "$(id -u)" = 0 ]; then
	rmdir "$d"
	d=$(mktemp -d -p /tmp)
	me=nobody drop=user=nobody
fi # nobody cannot enter the TMPDIR of root
d=$(realpath "$d")
export CASE_FOLDER=$d PATH=$d/bin:/usr/bin:/bin:$PATH LC_ALL=C.UTF-8 XDG_CONFIG_HOME=$d/client
unset PORT SUPERVISOR_RELEASE SUPVISORS_LOGIN
umask 022
chmod 755 "$d"
cd "$d" || exit 1
mkdir -m 777 "$d"/{bin,live,facts,locks,flags}
for f in events twice; do
	: >"$d/$f"
	chmod 666 "$d/$f"
done
declare nodes
# shellcheck disable=SC2034 # lib.bash reads login.
login=$'username=ops\npassword=case-password' as='-u ops -p case-password'

# The first free block of 20 ports from CASE_PORTS on. It stays bound, so that the kernel gives none of them to an outgoing connection.
read -r port < <(exec python3 -c '
import socket, sys, time
def hold(base):
    held = [socket.create_server(("127.0.0.1", base))] + [socket.socket() for _ in range(19)]
    for k, s in enumerate(held[1:], 1): s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1); s.bind(("127.0.0.1", base + k))
    return held
for turn in range(45 * 70):
    try: held = hold(base := int(sys.argv[1]) + turn % 45 * 20)
    except OSError: time.sleep(0.02); continue
    print(base, flush=True); time.sleep(240); break' "${CASE_PORTS:-29000}") || untried "no free ports"

# probe FILE CODE: writes the program of all cases. CODE says which code it is. Its arguments:
#   listen=PORT  answers each request with "NAME CODE"     sick         with status 500      linger=S    needs S seconds to stop
#   gate         is not ready before flags/NAME exists     delay=S      is ready after S s   fail_on=n3  ends with 1 on this node
#   quit=S       ends with 0 after S seconds               job[=S]      is a job of S s      each        may run once on every node
# It prints "ready NAME PID", and adds lines "TIME begin|up|down|gone|usr1|job NAME NODE CODE PID" to $d/events. A second copy adds a line to $d/twice.
probe() {
	{
		printf '#!/usr/bin/env python3\nD, CODE = "%s", "%s"\n' "$d" "$2"
		cat <<-'X'
			import fcntl, json, os, signal, socket, sys, time
			arg, env, pid = dict((a + '=').split('=')[:2] for a in sys.argv[1:]), os.environ, os.getpid()
			name, node = env.get('SUPERVISOR_PROCESS_NAME', '?'), env.get('CASE_NODE', '?')
			def add(file, text):
			    fd = os.open(f'{D}/{file}', os.O_WRONLY | os.O_APPEND | (os.O_CREAT if '/' in file else 0), 0o644); os.write(fd, (text + '\n').encode()); os.close(fd)
			def event(what): add('events', f'{time.time():.3f} {what} {name} {node} {CODE} {pid}')
			ready = False
			def end(*_):
			    signal.signal(signal.SIGTERM, signal.SIG_IGN)
			    if ready: event('down')
			    time.sleep(float(arg.get('linger', 0))); event('gone'); os._exit(0)
			signal.signal(signal.SIGTERM, end); signal.signal(signal.SIGALRM, end); signal.signal(signal.SIGUSR1, lambda *_: event('usr1'))
			lock = os.open(f'{D}/locks/{name}' + (node if 'each' in arg else ''), os.O_RDONLY | os.O_CREAT, 0o644)
			try: fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
			except OSError: add('twice', f'{name} on {node}')
			add(f'facts/{pid}', json.dumps({**env, 'cwd': os.getcwd(), 'uid': os.getuid(), **{'arg_' + k: v for k, v in arg.items()}}))
			event('job' if 'job' in arg else 'begin')
			if 'job' in arg: time.sleep(float(arg['job'] or 0)); sys.exit(0)
			if arg.get('fail_on') in (node, 'all'): sys.exit('the probe fails here')
			while 'gate' in arg and not os.path.exists(f'{D}/flags/{name}'): time.sleep(0.05)
			time.sleep(float(arg.get('delay', 0)))
			signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
			server = 'listen' in arg and socket.create_server(('127.0.0.1', int(arg['listen'])))
			add(f'live/{pid}', f'{name} {node} {CODE} {env.get("PORT", 0)} {env.get("SUPERVISOR_RELEASE", 0)} {pid}'); event('up'); ready = True
			signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])
			print('ready', name, pid, flush=True); signal.alarm(int(arg.get('quit', 0)))
			while not server: signal.pause()
			while True:
			    with server.accept()[0] as c:
			        try: c.settimeout(2); c.recv(65536); c.sendall(f'HTTP/1.0 {500 if "sick" in arg else 200} X\r\n\r\n{name} {CODE}\n'.encode())
			        except OSError: pass
		X
	} >"$1"
	chmod 755 "$1"
}
probe "$d/probe" own

# ---- Nodes. member N [LINES] is lib's node with fleet=true, a login, a Unix socket and a secret; the standard input has the programs. members does it for all.
# With nodes=1 there is no cluster. With joining=1 the nodes have no list and join n1. With drop= the daemon stays root.
member() {
	local f=$d/$1/s.conf
	node "$1" "cluster_secret=the-secret-of-this-case"$'\n'"$2"
	sed -i -e "1i [unix_http_server]\nfile=$d/$1/s.sock" -e "/^\[supervisord\]/a identifier=n$1\nfleet=true\naudit=true\nenvironment=CASE_NODE=\"n$1\"\n$drop" "$f"
	[ -z "$joining" ] || sed -i "s/^supvisors_list=.*/join=127.0.0.1:$((port + 1))/" "$f"
	[ "$nodes" != 1 ] || sed -i '/^\[rpcinterface:supvisors\]/,/^cluster_secret=/d' "$f"
	[ -z "$drop" ] || chown "$me" "$d/$1"
}
members() {
	local text i
	text=$(cat)
	for i in $(seq "$nodes"); do member "$i" "$1" <<<"$text"; done
}
daemon() { eval "echo \$node$1"; }
boot() {
	local i
	for i; do CASE_NODE=n$i start "$i"; done
}
ended() {
	local i
	for i in $(seq "$nodes"); do alive "$(daemon "$i")" || {
		refused=$i; return 0
	}; done; return 1
}
whole() { if [ "$nodes" = 1 ]; then at 1 pid | grep -qE '^[0-9]+$'; else settled; fi; }
whole_or_ended() { ended || whole; }
complete() {
	soon whole_or_ended || timed_out "the cluster is not complete and at rest: $(at 1 sstate | tail -n 1 | tr -s ' ')"
	! ended || wrong "n$refused does not start: $(grep -v '^For help' "$d/$refused/out" | tail -n 1 | sed "s|$d/||g")"
}
form() {
	boot $(seq "$nodes")
	complete
}
bare() {
	members </dev/null
	form
}
# off N...: a power cut. It kills the daemons of this case with these numbers, and all that they have started.
off() {
	local i
	# The programs die before their daemon, or a fast failover would find them alive.
	for i; do kill -STOP "$(daemon "$i")"; done
	for i; do kill_programs "$i"; done
	for i; do kill -9 "$(daemon "$i")"; done
	for i; do
		wait "$(daemon "$i")"
		kill_programs "$i"
	done
} 2>/dev/null
kill_programs() {
	local file process own
	own=$(daemon "$1")
	# shellcheck disable=SC2013 # These paths have no spaces.
	for file in $(grep -lsazxF "CASE_FOLDER=$d" /proc/[0-9]*/environ); do
		process=${file//[!0-9]/}
		[ "$process" != "$own" ] && grep -qsazxF "CASE_NODE=n$1" "$file" && kill -9 "$process"
	done
}
# master [N]: the number of the Master, as node N sees it. other N...: the first node that is none of these.
master() {
	local m
	m=$(at "${1:-1}" master)
	if [[ $m =~ :([0-9]{4,5}) ]]; then echo $((BASH_REMATCH[1] - port)); else echo "${m//[!0-9]/}"; fi
}
other() {
	local i
	for i in $(seq "$nodes"); do [[ " $* " == *" $i "* ]] || {
		echo "$i"; return
	}; done
}

# ---- The client. sv N ARGS... talks to the port of node N, sock N ARGS... to its Unix socket. Both leave the three streams alone.
# shellcheck disable=SC2086 # $as has several flags.
sv() {
	local n=$1; shift
	timeout -k 2 "${CLIENT_TIMEOUT:-75}" "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + n))" $as "$@"
}
sock() {
	local n=$1; shift
	timeout -k 2 75 "$SUPERVISORCTL" -s "unix://$d/$n/s.sock" "$@"
}
get() { curl -sf --noproxy '*' -m 10 -u ops:case-password "http://127.0.0.1:$(($1))$2"; }
# by TOKEN COMMAND...: runs a command whose client logs in with this token.
by() {
	local as="-u token -p $1"; shift
	"$@"
}
# can USER COMMAND...: the command succeeds when this Unix user runs it.
can() { setpriv --reuid "$1" --regid "$(id -g "$1")" --clear-groups "${@:2}" >/dev/null 2>&1; }
# must STATUSES COMMAND...: the command has to end with one of these statuses (a regular expression). $said is what it has printed.
must() {
	local want=$1 status; shift
	said=$("$@" 2>&1)
	status=$?
	soon 10 no_late_probe
	[[ $status =~ ^($want)$ ]] || wrong "'$(echo "$*" | head -n 1 | sed -E "s|$d/||g; s/^by [^ ]+/with a token,/; s/\b(sv|sock) ([0-9])/n\2:/; s/ship ([0-9])/n\1: deploy/" | cut -c1-80)' ends with $status, not $want: $(grep . <<<"$said" | tail -n 2 | paste -sd' ')"
}
# await [SECONDS] PROBLEM COMMAND...: soon, or the case ends with the problem and with what runs. now PROBLEM COMMAND... does not wait.
await() {
	[[ -n $1 && $1 != *[!0-9]* ]] || set -- "$PATIENCE" "$@"
	local s=$1 text=$2 verdict=timed_out; shift 2
	soon "$s" "$@" && return
	# A second copy is a wrong result, even if it shows as a wait that expires.
	if [ "$s" = 0 ] || [ -s "$d/twice" ]; then verdict=wrong; fi
	$verdict "$text; alive: $(live | awk '{printf "%s@%s(%s) ", $1, $2, $3}' | grep . || echo nothing)"
}
now() { await 0 "$@"; }
# told N EXPRESSION: a Python expression about `apps -o json` is true. It has apps, shop, and the programs of shop by their names.
told() { sv "$1" apps -o json 2>/dev/null | python3 -c '
import json, sys
apps = json.load(sys.stdin); shop = next((a for a in apps if a["name"] == "shop"), None)
sys.exit(not eval(sys.argv[1], {"apps": apps, "shop": shop, **{p["name"]: p for p in (shop or {}).get("programs", [])}}))' "$2" 2>/dev/null; }
# honest N: the RUNNING replicas in `apps -o json` are the probes that are alive, with their nodes, versions, pids and ports.
honest() { told "$1" "(lambda live, rows: sorted((r['name'], r['node'], r['version'], r['pid']) for r in rows) == sorted((l[0], l[1], int(l[4]), int(l[5])) for l in live)
	and all(l[3] in ('0', str(r.get('port'))) for l in live for r in rows if str(r['pid']) == l[5]))(
	[l.split() for l in '$(live | tr '\n' ,)'.split(',') if l], [r for a in apps for p in a['programs'] for r in p['replicas'] or [] if r['state'] == 'RUNNING'])"; }

# ---- Apps. app CODE: makes the folder $d/CODE with the probe bin/web; the standard input is its supvisors.conf. ship N CODE [FLAGS] deploys it.
app() {
	mkdir -p "$d/$1/bin"
	probe "$d/$1/bin/web" "$1"
	cat >"$d/$1/supvisors.conf"
}
script() {
	mkdir -p "$(dirname "$1")"
	printf '#!/bin/sh\n%s\n' "$2" >"$1"
	chmod 755 "$1"
}
ship() { sv "$1" deploy "$d/$2" --soak 1 "${@:3}"; }

# ---- The truth. live [PROGRAM or PROCESS]: a line "NAME NODE CODE PORT RELEASE PID" for each probe that is ready and alive.
alive() {
	local s
	read -r s <"/proc/$1/stat" && [[ ${s##*) } != [ZX]* ]]
} 2>/dev/null
dead() { ! alive "$1"; }
live() {
	local f
	# The file of a dead probe is removed, because a busy machine gives its pid to another process within a minute.
	for f in "$d"/live/*; do
		if alive "${f##*/}"; then echo "$(<"$f")"; elif [ -e "$f" ]; then rm -f "$f"; fi
	done | grep -E "^${1:-[^ ]+}(_[0-9]+)? " | sort -V
}
# no_late_probe fails while a probe is older than startsecs, so that it counts as RUNNING, and still waits for a processor to get ready.
no_late_probe() {
	local p
	for p in $(ps -C python3 -o pid=,state=,etimes= | awk '$2 ~ /[RD]/ && $3 >= 1 {print $1}'); do
		[ -e "$d/live/$p" ] || ! grep -qsazxF "CASE_FOLDER=$d" "/proc/$p/environ" || return 1
	done
}
field() { live "$2" | cut -d' ' -f"$1" | xargs; }
pid_of() { field 6 "$1"; }
node_of() { field 2 "$1" | tr -d n; }
# fact PID KEY: a variable of that probe, or cwd, uid, arg_NAME. It fails if there is none.
fact() { python3 -c 'import json, sys; sys.stdout.write(str(json.load(open(sys.argv[1]))[sys.argv[2]]))' "$d/facts/$1" "$2" 2>/dev/null; }
# runs PROGRAM N [CODE]: exactly the replicas 0 to N-1 are alive, each once, all with this code.
runs() { [ "$(field 1 "$1")" = "$(seq -f "$1_%g" 0 $(($2 - 1)) | xargs)" ] && { [ -z "$3" ] || ! live "$1" | cut -d' ' -f3 | grep -qvx "$3"; }; }
named() { [ "$(field 1 "$1")" = "$2" ]; }
on() { [ "$(live "$1" | cut -d' ' -f2 | sort | xargs)" = "$2" ]; }
# spread PROGRAM "2 2 1": so many are on the nodes that have any, the fullest first.
spread() { [ "$(live "$1" | cut -d' ' -f2 | sort | uniq -c | awk '{print $1}' | sort -rn | xargs)" = "$2" ]; }
# kept LINES: these lines of an earlier `live` are still true.
kept() { [ -z "$1" ] || ! grep -qvxFf <(live) <<<"$1"; }
# all_have PROGRAM KEY VALUE: a fact of every replica.
all_have() {
	local p
	[ -n "$(pid_of "$1")" ] || return 1
	for p in $(pid_of "$1"); do [ "$(fact "$p" "$2")" = "$3" ] || return 1; done
}
# mark forgets the events so far. events KIND [PROGRAM] prints those since. most_down PROGRAM: how many replicas were down at one time.
mark() { : >"$d/events"; }
events() { grep -E "^[0-9.]+ ($1) ${2:-[^ ]+}(_[0-9]+)? " "$d/events"; }
seen() { [ "$(events "$1" "$2" | wc -l)" -ge "${3:-1}" ]; }
most_down() { events 'up|down' "$1" | awk '{n += $2 == "down" ? 1 : -1; if (n > most) most = n} END {print most + 0}'; }
# quiet SECONDS PROBLEM: no probe starts or stops in this time.
quiet() {
	mark
	sleep "$1"
	! seen 'begin|down' || wrong "$2: $(events 'begin|down' | head -n 3 | cut -d' ' -f2-5 | paste -sd,)"
}
once() { ! grep -E "^${1:-.}" "$d/twice" >/dev/null || wrong "a second copy was started: $(grep -E "^${1:-.}" "$d/twice" | head -n 3 | paste -sd,)"; }
# paced JOB SECONDS: the job has not run more often than its schedule says.
paced() { events job "$1" | awk -v s="$2" 'NR == 1 {a = $1} {b = $1} END {exit !(NR <= (b - a) / s + 2)}'; }
