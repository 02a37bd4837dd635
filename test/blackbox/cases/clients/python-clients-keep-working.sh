#!/bin/bash
# Two usual Python clients keep their connection object: one sends the socket's path as its Host, and the other has the
# headers of supervisor.childutils, and never retries. Both should work for many calls, and across an upgrade in place.
# The upgrade closes idle connections as the idle timeout does.
# needs: python3
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:web]\ncommand=sleep 1000\nstartsecs=0'
up
cat >"$d/clients.py" <<'X'
import http.client, socket, subprocess, sys, xmlrpc.client
path, upgrade = sys.argv[1], sys.argv[2:]
class Connection(http.client.HTTPConnection):
    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(path)
childutils = {'User-Agent': xmlrpc.client.Transport.user_agent, 'Accept': 'text/xml'}
clients = [(Connection(path), {}), (Connection('localhost'), childutils)]
def call_all():
    for connection, headers in 2 * clients:
        connection.request('POST', '/RPC2', xmlrpc.client.dumps((), 'supervisor.getState'), headers)
        print(xmlrpc.client.loads(connection.getresponse().read())[0][0]['statename'], end=' ')
call_all()
subprocess.run(upgrade, check=True, capture_output=True)
call_all()
X
ends_with 0 '^(RUNNING ){8}$' python3 "$d/clients.py" "$d/s.sock" "$SUPERVISORCTL" -c "$d/s.conf" upgrade
right "both clients work before and after the upgrade"
