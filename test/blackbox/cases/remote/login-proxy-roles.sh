#!/bin/bash
# Behind nginx with auth_request, people have the role of their groups, and the history names them and their own addresses.
# Without secret_file, the daemon starts, but the headers count for nothing.
# needs: root unshare ip jq curl nginx
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34970
host 1
guarded 1
own 1 "${proxy_login[@]}" "read=*"
boot 1
running 1
front=http://127.0.0.1:$((port + 5))/supervisor
back=http://127.0.0.1:$((port + 1))/supervisor
claim=(-H 'Remote-User: ann' -H 'Remote-Groups: ops')
code=$(http --interface 127.0.0.2 "${claim[@]}" "$back/getState")
[ "$code" = 401 ] || wrong "without secret_file, the headers get $code"
said=$("$SUPERVISORD" check -c "$d/1/s.conf")
grep -q '^error: .*secret_file' <<<"$said" || wrong "check reports no error: $(last "$said")"
echo sesame >"$d/proxy.secret"
own 1 "secret_file=$d/proxy.secret"
said=$(on 1 reread) || untried "$(last "$said")"
claim+=(-H 'Proxy-Secret: sesame')
sso $((port + 5))
by() {
	local who=$1; shift
	http --interface 127.0.0.7 -b "who=$who" "$@"
}
code=$(by guest "$front/getState")
[ "$code" = 200 ] || wrong "a user of no listed group gets $code, although read=*"
# The groups devops and ops-alumni are not ops.
code=$(by guest -X POST "$front/stopProcess/p1")
[ "$code" = 403 ] && runs 1 || wrong "a reader's stop gets $code"
for from in 127.0.0.1 127.0.0.20 127.0.10.1; do
	code=$(http --interface $from "${claim[@]}" -H 'X-Forwarded-For: 127.0.0.2' -X POST "$back/stopProcess/p1")
	[[ $code = 40[13] ]] && runs 1 || wrong "the header counts from $from, which is not trusted: $code"
done
code=$(http --interface 127.0.0.2 "$back/getState")
[ "$code" = 401 ] || wrong "the proxy's address gets $code without the header"
code=$(http --interface 127.0.9.77 "${claim[@]}" "$back/getState")
[ "$code" = 200 ] || wrong "a proxy in the trusted network gets $code"
code=$(by dev -X POST "$front/reloadConfig")
[ "$code" = 403 ] || wrong "an operator's reread gets $code"
code=$(by ann -X POST "$front/reloadConfig")
[ "$code" = 200 ] || wrong "a member of developers and ops is no admin: $code"
code=$(by dev -X POST "$front/stopProcess/p1")
[ "$code" = 200 ] && soon not runs 1 || wrong "an operator's stop gets $code"
soon recorded 1 command dev 127.0.0.7 || timed_out "the history has not dev from 127.0.0.7: $(on 1 history | grep stopProcess | tail -n 1)"
code=$(http -u ops:secret "$back/getState")
[ "$code" = 200 ] || wrong "a password gets $code beside [proxy_login]"
right "groups give roles, the header counts from trusted addresses only, and the history has user and address"
