#!/bin/bash
# A script that runs as a program talks to the daemon through supervisor.xmlrpc.SupervisorTransport. After the switch to
# this product, the Python module is gone. The script should work, or "supvisors check" should say that it needs the module.
# needs: python3
. "$(dirname "$0")/../lib.bash"
cat >"$d/watch" <<X
#!/usr/bin/env python3
import time, xmlrpc.client, supervisor.xmlrpc
transport = supervisor.xmlrpc.SupervisorTransport(None, None, 'unix://$d/s.sock')
proxy = xmlrpc.client.ServerProxy('http://127.0.0.1', transport=transport)
while True: proxy.supervisor.getState(); time.sleep(1)
X
chmod +x "$d/watch"
conf <<X
[program:watch]
command=$d/watch
startretries=1
startsecs=2
X
said=$(check)
grep -q 'imports the Python module supervisor' <<<"$said" && right "$said"
up
soon is watch 'RUNNING|FATAL'
is watch RUNNING && right "the script runs"
wrong "the script is $(state watch), and check says '$said'"
