#!/bin/bash
# A pipeline reads JSON from stdout, gets errors in plain words, and writes durations with a unit.
# shellcheck disable=SC2086 # Each word of $line is an argument.
# needs: root unshare ip jq
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34990
said=$(me --version) && grep -qE '[0-9]+\.[0-9]+' <<<"$said" || wrong "--version without a daemon says: $(last "$said" 2)"
host 1
guarded 1
own 1 "[rpcinterface:supvisors]" "supvisors_list=<n1>127.0.0.1:$((port + 1))" "synchro_options=LIST" "cluster_secret=the-secret-of-this-cluster"
printf '%s\n' "[supervisord]" "fleet=true" >"$d/1/conf.d/fleet.conf"
for limit in 2s 2m; do own 1 "[program:j$limit]" "command=sh -c 'echo \$\$ >$d/$limit; exec sleep 1000'" "time_limit=$limit" "startsecs=0" "autorestart=false"; done
boot 1
running 1
soon eval 'on 1 sstate | grep -q OPERATION'
soon 15 test -s "$d/2s" && soon 15 not lives "$(cat "$d/2s")" && sleep 1 && lives "$(cat "$d/2m")" || wrong "time_limit=2s and time_limit=2m do not mean that"
call() { timeout 30 "$SUPERVISORCTL" "$@" >"$d/stdout" 2>"$d/stderr"; }
shape() { jq -cs '[.[] | [paths | map(strings)]] | add // [] | unique' "$d/stdout" 2>/dev/null; }
mkdir set
printf '%s\n' "[program:fresh]" "command=sleep 1000" >set/new.conf
on 1 token create ci --role read >/dev/null
for line in status sstatus avail instance_status history 'logs p1' doctor plan fleet services 'token list' 'apply --plan set'; do
	call -c "$d/1/s.conf" $line -o json
	status=$?
	long=$(shape) && [ -s "$d/stdout" ] || wrong "$line -o json prints no JSON: $(cat "$d/stdout" "$d/stderr" | tail -n 1)"
	call -c "$d/1/s.conf" $line --json
	[ $? = $status ] && [ -s "$d/stdout" ] && [ "$(shape)" = "$long" ] || wrong "$line --json is not -o json: $(cat "$d/stdout" "$d/stderr" | tail -n 1)"
done
[ $status = 3 ] && grep -q fresh "$d/stdout" || wrong "apply --plan -o json ends with $status, or does not name the new program"
"$SUPERVISORCTL" -c "$d/1/s.conf" logs -ft p1 >"$d/follow" 2>&1 &
client=$!
soon grep -qE '[0-9]{2}:[0-9]{2}:[0-9]{2}.*hello' "$d/follow" || wrong "logs -ft shows no times: $(tail -n 1 "$d/follow")"
soon 2 not lives $client && wrong "logs -ft does not follow"
kill $client
call -c "$d/1/s.conf" apply --yes --soak 1s set || wrong "apply --soak 1s fails: $(cat "$d/stdout" "$d/stderr" | tail -n 1)"
grep -qP '[\r\x1b]' "$d/stdout" "$d/stderr" && wrong "apply writes control characters to a file"
complains() {
	call "$@" && wrong "${*:3} ends with 0"
	grep -qE "<class |<Fault |ProtocolError" "$d/stdout" "$d/stderr" && wrong "${*:3} speaks Python: $(cat "$d/stdout" "$d/stderr" | tail -n 1)"
}
for line in 'why nosuch' 'crash nosuch' 'drain nosuch' 'revoke nosuch' 'upgrade /nosuch'; do complains -c "$d/1/s.conf" $line; done
complains -s "http://127.0.0.1:$((port + 9))" doctor
complains -s "https://127.0.0.1:$((port + 1))" history
right "--json, --version, -ft and units work, and errors are in plain words"
