#!/bin/bash
# The proxy of examples/app/nginx moves to port 443. Like nginx -t, the template's check binds that port.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
[ "$(id -u)" = 0 ] || skip "needs root"
nodes=1 drop='' listen=443
app v1 <<X
[app:shop]
path=$d/srv
user=nobody
shared=run/
[program:proxy]
command=./bin/web
capabilities=net_bind_service
restart_on_deploy=false
restart_on_change=run/proxy.conf
restart_on_change_signal=USR1
[template:proxy]
source=proxy.tmpl
target=run/proxy.conf
check=python3 check.py
X
echo $listen >v1/proxy.tmpl
cat >v1/check.py <<X
import socket, sys
try: socket.socket().bind(("127.0.0.1", $listen))
except PermissionError: sys.exit("bind() failed (13: Permission denied)\nconfiguration file test failed")
except OSError: pass
X
bare
must 0 ship 1 v1
right "the check may bind the port of the proxy"
