#!/bin/bash
# docs/cluster/access.md has all hosts of a fleet share a file with identifier=%(host_node_name)s in [supervisord]. The daemon
# should start.
. "$(dirname "$0")/../lib.bash"
conf 'identifier=%(host_node_name)s' <<<$'[program:a]\ncommand=sleep 1000'
said=$(check)
grep -q expanded <<<"$said" && wrong "$(head -n 1 <<<"$said" | grep -o "identifier.*")"
up
right "the daemon is called $(
	python3 - "$d/s.sock" <<'X'
import http.client, socket, sys, xmlrpc.client
class T(xmlrpc.client.Transport):
    def make_connection(self, host):
        c = http.client.HTTPConnection('localhost'); c.sock = socket.socket(socket.AF_UNIX); c.sock.connect(sys.argv[1]); return c
print(xmlrpc.client.ServerProxy('http://localhost', T()).supervisor.getIdentification())
X
)"
