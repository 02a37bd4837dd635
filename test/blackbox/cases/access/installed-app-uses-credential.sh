#!/bin/bash
# A variable in the file of a running app becomes a credential of the node. That version stays up, and only an admin may deploy it again.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
version() { printf '%s\n' '[app:shop]' '[program:web]' "command=./bin/web $2" startretries=0 "ready_check=$3" | app "$1"; }
operator() { as="-u token -p $ci" "$@"; }
refused() {
	must 1 "$@"
	grep -q "NODE_LOGIN is withheld" <<<"$said" || wrong "the refusal does not name the variable: $said"
}
has_value() { all_have web arg_copy case-password; }
is_reported() { grep -q "$1" <<<"$(sv 1 doctor)"; }
restart_with_password() {
	kill "$(daemon 1)"
	wait "$(daemon 1)"
	sed -i "s/^password=.*/password=$1/" 1/s.conf
	form
}
version clean '' true
version old 'copy=%(ENV_NODE_LOGIN)s' true
version broken fail_on=all false
export NODE_LOGIN=case-password
bare
ci=$(sv 1 token create ci --role operate --programs 'shop:*')
must 0 ship 1 clean
must 0 operator ship 1 old

restart_with_password '%(ENV_NODE_LOGIN)s'
await "the installed version does not start" has_value
! fact "$(pid_of web)" NODE_LOGIN >/dev/null || wrong "the app inherits the variable"
await "the log does not name the variable" grep -rqs "apps do not inherit.*NODE_LOGIN" 1
await "doctor does not name the variable" is_reported "shop still gets NODE_LOGIN"
refused operator ship 1 old
must '[1-9]' ship 1 broken
await "a failed deploy does not return to the installed version" has_value

must 0 operator ship 1 clean
refused operator sv 1 rollback shop
must 0 sv 1 rollback shop --soak 1
await "an admin cannot roll back" has_value

unset NODE_LOGIN
restart_with_password case-password
await "doctor does not report an app that lacks its variable" is_reported "shop cannot be loaded"
right "only the installed version keeps the credential"
