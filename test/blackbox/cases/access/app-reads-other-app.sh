#!/bin/bash
# The operator of blog must not read the log of shop, nor its secrets without a warning. CONTROL=1 has two users and log_mode=0600.
# needs: root
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1 drop=''
# version NAME USER: an app in a folder of the case.
version() { printf "%s\n" "[app:$1]" "user=$2" "path=$d/srv-$1" "[program:$1]" "command=./bin/web" | app "$1"; }
version shop nobody
version blog daemon
version wiki nobody
[ -z "$CONTROL" ] || {
	echo log_mode=0600 >>shop/supvisors.conf
	version wiki daemon
}
bare
printf tiger-7Qx | sock 1 secret set shop DB >/dev/null
ci=$(sv 1 token create ci --role operate --programs 'blog:*,wiki:*')
must 0 ship 1 shop
must 0 ship 1 blog
advice=$(
	ship 1 wiki 2>&1
	sv 1 doctor 2>&1
)
must 0 by "$ci" sv 1 run blog -- true </dev/null
! by "$ci" sv 1 run blog -- sh -c "cat $d/srv-shop/logs/*" </dev/null 2>&1 | grep -q '^ready' || faults="an app of another user reads the log of shop. "
if by "$ci" sv 1 run wiki -- cat "/proc/$(pid_of shop)/environ" </dev/null 2>&1 | grep -qa tiger-7Qx; then
	grep -w shop <<<"$advice" | grep -qE 'nobody|user' || faults+="An app of the same user reads the secrets of shop, and neither deploy nor doctor warns."
fi
[ -z "$faults" ] || wrong "$faults"
right "the apps are apart, or the admin is warned"
