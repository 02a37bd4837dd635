#!/bin/bash
# The port's password comes from the daemon's environment. An operator of one app must not get it. CONTROL=1 has the password in the file.
# needs: root
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1 drop=''
# version NAME USER: an app in a folder of the case.
version() { printf "%s\n" "[app:$1]" "user=$2" "path=$d/srv-$1" "[program:$1]" "command=./bin/web" | app "$1"; }
version shop nobody
sed -i '1a prepare=sh -c "env >prepared"' shop/supvisors.conf
[ -n "$CONTROL" ] || {
	export NODE_LOGIN=case-password
	login=$'username=ops\npassword=%(ENV_NODE_LOGIN)s'
}
bare
unset NODE_LOGIN
must 0 ship 1 shop
ci=$(sv 1 token create ci --role operate --programs 'shop:*')
must 0 by "$ci" sv 1 run shop -- env </dev/null
! grep -q case-password <<<"$said" || ways="run -- env; "
grep -q ^CASE_FOLDER= <<<"$said" || wrong "the app does not inherit the other variables"
! grep -q case-password srv-shop/current/prepared || ways+="prepare; "
! fact "$(pid_of shop)" NODE_LOGIN >/dev/null || ways+="its program; "
echo 'environment=COPY="%(ENV_NODE_LOGIN)s"' >>shop/supvisors.conf
by "$ci" ship 1 shop >/dev/null 2>&1
[ "$(fact "$(pid_of shop)" COPY)" != case-password ] || ways+="%(ENV_X)s in the app's file"
[ -z "$ways" ] || wrong "the operator gets the admin's password by: $ways"
right "the app does not get the daemon's password"
