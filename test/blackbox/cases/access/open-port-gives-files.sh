#!/bin/bash
# A file of Supervisor as many have it: the daemon runs as root, and a port on 127.0.0.1 has no login. Under Supervisor
# a local user can start and stop programs there, but read no file of root. The backup must not give the configuration
# to such a user. CONTROL=1 gives the port a login.
# needs: root curl
. "$(dirname "$0")/../lib.bash"
conf <<X
[inet_http_server]
port=127.0.0.1:33236
${CONTROL:+username=ops
password=secret}
[program:web]
command=sleep 1000
environment=DB_PASSWORD=hunter2
X
chmod 600 "$d/s.conf"
up
nobody() { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
nobody true || untried "no setpriv"
nobody curl -s -X POST http://127.0.0.1:33236/ops/backup | tar xzO 2>/dev/null | grep -aq hunter2 && wrong "nobody has the configuration of mode 0600, with its passwords, without any login"
right "nobody does not get the configuration"
