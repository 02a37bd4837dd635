#!/bin/bash
# The access log has the paths and the addresses of all apps' visitors. The operator of blog must not read a password-reset link of shop there.
# CONTROL=1 puts the log into a folder that only root can enter.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1 drop=
mkdir -m "$([ -z "$CONTROL" ] && echo 755 || echo 700)" log
own=$'user=daemon\n'"path=$d/srv-shop" version v1
printf '%s\n' '[app:blog]' 'user=bin' "path=$d/srv-blog" '[program:blog]' 'command=./bin/web' | app blog
gates "access_log=$d/log/access.log"
form
launch v1
must 0 ship 1 blog
ci=$(sv 1 token create ci --role operate --programs blog)
expect "the shop" ' 200' ask 1 /reset/MQ/tiger-7Qx/
await "the request is not logged" grep -q tiger-7Qx log/access.log
as="-u token -p $ci"
must 0 sv 1 run blog -- true </dev/null
! sv 1 run blog -- cat "$d/log/access.log" </dev/null 2>&1 | grep -q tiger-7Qx ||
	wrong "the operator of blog reads the requests of shop; the log has the mode $(stat -c %a log/access.log)"
right "the access log is closed to apps"
