#!/bin/bash
# A host falls silent. One of its programs fails over, and the other does not. Each command that stops them must name
# the host on standard error, because they still run there. The stop of another program names no host.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=43170 nodes=3
rules "$(application mail 1 "$(optional mailer 1 n3,n2 "$FAILOVER")$(optional spool 1 n3)$(optional web 1 n1)")"
configure < <(group mail mailer spool web)
cluster
await_running mail:mailer mail:spool mail:web

silent=node3
kill -STOP "${!silent}"
soon happened 'start mailer n2' && soon sees 1 RUNNING mail:mailer || untried "the mailer does not fail over: $(events)"
await_loss 1 3
await_loss 2 3

# warns NAMES ARGS... checks that a command warns of n3 and these processes, and only on standard error. The command
# goes to the node $server, by default n1.
warns() {
	"$SUPERVISORCTL" -s "http://127.0.0.1:$((port + ${server:-1}))" "${@:2}" >"$d/stdout" 2>"$d/stderr"
	grep -q "^warning: the stop did not reach n3, .* run $1;" "$d/stderr" && ! grep -q warning "$d/stdout" ||
		wrong "${*:2} does not warn of n3: $(cat "$d/stdout" "$d/stderr")"
}
ends_with 0 '^mail:web: stopped$' at 1 stop mail:web
server=2 warns mail:mailer stop all
warns mail:mailer stop mail:mailer
warns mail:spool stop mail:spool
warns mail:spool stop_process mail:spool
warns 'mail:mailer, mail:spool' stop 'mail:*'
warns 'mail:mailer, mail:spool' stop mail
warns 'mail:mailer, mail:spool' stop_application mail
ends_with 0 '^$' at 1 stop all

kill -CONT "${!silent}"
soon settled || untried "n3 does not return"
ends_with 0 '^mail:spool: stopped$' at 1 stop mail:spool
right "each stop has named the lost node"
