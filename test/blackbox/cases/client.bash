# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # This file shares variables with lib.bash and the cases.
# The common part of the cases about remote access and the command line. Source it after lib.bash.
#
# These cases call the client without -s and -c, and it then looks at /etc and at localhost:9001. So each case starts again in namespaces of its
# own: its network has a loopback only, its host is called "box", and its /etc is read-only and leads the client to host 0 of the case.
if [ -z "$CASE_APART" ]; then
	apart=(unshare --mount --net --uts)
	[ "$UID" = 0 ] || apart+=(--map-root-user)
	"${apart[@]}" true 2>/dev/null || skip "needs namespaces"
	trap - EXIT
	rmdir "$d"
	CASE_APART=1 exec "${apart[@]}" bash "$0" "$@"
fi
unset CASE_APART SUPVISORS_LOGIN SSL_CERT_FILE SSL_CERT_DIR {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
mkdir -p "$d"/{etc/supervisor,home/.config,laptop,opt/bin}
printf '[supervisorctl]\nserverurl=unix://%s/0/s.sock\n' "$d" | tee "$d/etc/supervisord.conf" >"$d/etc/supervisor/supervisord.conf"
echo '127.0.0.1 localhost box' >"$d/etc/hosts"
{ mount -t overlay overlay -o "lowerdir=$d/etc:/etc" /etc && ip link set lo up && hostname box; } || skip "needs an overlay file system"
# In the case's own network, no outgoing connection takes the port of a node that starts later.
echo 40000 60999 2>/dev/null >/proc/sys/net/ipv4/ip_local_port_range
# The client also looks for a configuration above its own folder.
SUPERVISORD=$(realpath -s "$(command -v "$SUPERVISORD")")
ln -s "$(realpath "$(command -v "$SUPERVISORCTL")")" "$d/opt/bin/supervisorctl"
SUPERVISORCTL=$d/opt/bin/supervisorctl
export HOME=$d/home XDG_CONFIG_HOME=$d/home/.config
cd "$d/laptop" || exit 1
exec </dev/null

last() { grep . <<<"$1" | tail -n "${2:-1}" | tr '\n' ' '; }
# me ARGS...: the client of the laptop. on N ARGS...: the client of host N, at its socket.
me() { timeout 45 "$SUPERVISORCTL" "$@" 2>&1; }
on() {
	local n=$1; shift
	me -c "$d/$n/s.conf" "$@"
}

# host N: the package's configuration in the folder of host N, and the program pN, which notes each of its starts.
host() {
	mkdir -p "$d/$1/conf.d"
	printf '%s\n' "[supervisord]" "pidfile=$d/$1/d.pid" "logfile=$d/$1/d.log" "childlogdir=$d/$1" "[unix_http_server]" "file=$d/$1/s.sock" "chmod=0700" \
		"[supervisorctl]" "serverurl=unix://$d/$1/s.sock" "[rpcinterface:supervisor]" \
		"supervisor.rpcinterface_factory=supervisor.rpcinterface:make_main_rpcinterface" "[include]" "files=$d/$1/conf.d/*.conf" >"$d/$1/s.conf"
	printf '%s\n' "[program:p$1]" "command=sh -c 'echo \$\$ >>$d/$1/starts; echo hello; exec sleep 1000'" "startsecs=0" >"$d/$1/conf.d/p.conf"
}
# own N LINES...: what the user has written on host N. guarded N: a port at $port+N, a name and an admin.
own() {
	local n=$1; shift
	printf '%s\n' "$@" >>"$d/$n/conf.d/cluster.conf"
}
guarded() { own "$1" "[supervisord]" "identifier=n$1" "[inet_http_server]" "port=127.0.0.1:$((port + $1))" "[user:ops]" "password=secret" "role=admin"; }
daemon() { cat "$d/$1/d.pid"; }
listens() { [[ $(on "$1" pid) =~ ^[0-9]+$ ]]; }
boot() {
	start "$1"
	disown
	soon listens "$1" || untried "host $1 does not start: $(tail -n 1 "$d/$1/out")"
}
lives() { [ -n "$1" ] && [ -e "/proc/$1/cwd" ]; }
not() { ! "$@"; }
runs() {
	local n
	for n; do lives "$(tail -n 1 "$d/$n/starts")" || return 1; done
} 2>/dev/null
running() { soon runs "$@" || untried "not all programs of the hosts $* run"; }
# untouched: a text that changes when a daemon or a program ends or starts.
untouched() {
	local f
	for f in "$d"/[0-9]/{d.pid,starts}; do echo "$f" "$(xargs <"$f")" "$(lives "$(tail -n 1 "$f")" && echo lives)"; done
} 2>/dev/null
power_off() { kill -9 "$(daemon "$1")" "$(tail -n 1 "$d/$1/starts")"; }
# sees N COUNT: host N has so many running nodes. shows TEXT N...: the text has the programs of these hosts as RUNNING.
sees() { [ "$(on "$1" instance_status | grep -c ' RUNNING ')" = "$2" ]; }
shows() {
	local text=$1 n; shift
	for n; do grep -w "p$n" <<<"$text" | grep -qw RUNNING || return 1; done
}
status_shows() { shows "$(me status)" "$@"; }
# http ARGS...: the status of an answer.
http() { curl -s -m 10 -o /dev/null -w '%{http_code}' "$@"; }

# enrol N WORDS...: "cluster init" or "join TOKEN" on host N, with --yes --restart and a port of its own. $said is the output.
enrol() {
	local n=$1; shift
	said=$(timeout 60 "$SUPERVISORD" "$@" -c "$d/$n/s.conf" --port "127.0.0.1:$((port + n))" --yes --restart 2>&1) || wrong "supvisors ${1/cluster/cluster init} --port --restart fails on host $n: $(last "$said" 2)"
}
string() { grep -oE "$1_[A-Za-z0-9_.~+/=:-]{20,}" <<<"$2" | head -n 1; }
# first and more N...: a cluster with certificates on guarded hosts, without --restart.
first() {
	host 1
	guarded 1
	said=$("$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes 2>&1) || untried "$(last "$said" 2)"
	boot 1
}
more() {
	local n
	for n; do
		[ -d "$d/$n" ] || host "$n"
		guarded "$n"
		said=$("$SUPERVISORD" join "$(string svj "$(on 1 join-token)")" -c "$d/$n/s.conf" --yes 2>&1) || untried "$(last "$said" 2)"
		boot "$n"
	done
	running 1 "$@"
	for n in 1 "$@"; do soon sees "$n" $(($# + 1)) || untried "the cluster is not complete"; done
}
# invite N NAME ROLE [FLAGS...]: $svc is a login string of host N. log_in ARGS...: the laptop logs in.
invite() {
	said=$(on "$1" token create "$2" --role "$3" "${@:4}" --login)
	svc=$(string svc "$said")
	[ -n "$svc" ] || wrong "token create --login prints no svc_ string: $(last "$said")"
}
log_in() { said=$(me login "$@") || wrong "login fails: $(last "$said")"; }

# nginx_with PORT LOCATIONS: runs nginx with these locations.
nginx_with() {
	mkdir "$d/nginx"
	cat >"$d/nginx/n.conf" <<-X
		user root; daemon off; master_process off; pid $d/nginx/pid; events {}
		http {
		  access_log off; $(for t in client_body proxy fastcgi uwsgi scgi; do echo "${t}_temp_path $d/nginx/$t;"; done)
		  server { listen 127.0.0.1:$1; $2 }
		}
	X
	PATH=$PATH:/usr/sbin nginx -e "$d/nginx/log" -p "$d/nginx" -c "$d/nginx/n.conf" &
	daemons+=($!)
	soon curl -s "http://127.0.0.1:$1/" || untried "nginx does not start"
}
# sso PORT: nginx with auth_request before host 1. It calls from 127.0.0.2, with the secret "sesame". The cookie "who" stands for a session at the provider: ann, dev or guest.
sso() {
	mkdir -p "$d/nginx"
	cat >"$d/nginx/n.conf" <<-X
		user root; daemon off; master_process off; pid $d/nginx/pid; error_log $d/nginx/log; events {}
		http {
		  access_log off; $(for t in client_body proxy fastcgi uwsgi scgi; do echo "${t}_temp_path $d/nginx/$t;"; done)
		  map \$cookie_who \$groups { ann "staff,developers,ops"; dev "staff,developers"; guest "staff,devops,ops-alumni"; default ""; }
		  server { listen 127.0.0.1:$(($1 + 1)); if (\$groups = "") { return 401; } add_header Remote-User \$cookie_who; add_header Remote-Groups \$groups; return 204; }
		  server {
		    listen 127.0.0.1:$1;
		    location = /auth { internal; proxy_pass http://127.0.0.1:$(($1 + 1)); proxy_pass_request_body off; proxy_set_header Content-Length ""; }
		    location / {
		      auth_request /auth; auth_request_set \$u \$upstream_http_remote_user; auth_request_set \$g \$upstream_http_remote_groups;
		      proxy_set_header Remote-User \$u; proxy_set_header Remote-Groups \$g; proxy_set_header Proxy-Secret sesame;
		      proxy_set_header Host \$http_host; proxy_set_header X-Forwarded-For \$proxy_add_x_forwarded_for;
		      proxy_bind 127.0.0.2; proxy_pass http://127.0.0.1:$((port + 1));
		    }
		  }
		}
	X
	PATH=$PATH:/usr/sbin nginx -e "$d/nginx/log" -p "$d/nginx" -c "$d/nginx/n.conf" &
	daemons+=($!)
	soon curl -s "http://127.0.0.1:$1/" || untried "nginx does not start"
}
proxy_login=("[proxy_login]" "trusted=127.0.0.2, 127.0.9.0/24" "user_header=Remote-User" "groups_header=Remote-Groups" "admin=ops" "operate=developers")
# recorded N KIND USER ADDRESS: the history of host N has such a record.
recorded() { on "$1" history -o json --since 1h | jq -es --arg k "$2" --arg u "$3" --arg a "$4" 'any(.kind == $k and .user == $u and .address == $a)' >/dev/null; }
