#!/bin/bash
# A script that runs as a program talks to the daemon through supervisor.xmlrpc.SupervisorTransport. After the switch to
# this product, the Python module is gone. "supvisors check" should say that it needs the module.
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
# An empty virtual environment hides a module that this machine may have.
python3 -m venv --copies --without-pip "$d/venv" || untried "python3 cannot create a virtual environment"
PATH=$d/venv/bin:$PATH
unset PYTHONPATH
ends_with 1 'warning: .*/watch imports the Python module supervisor, which is not on this machine' check
right "check names the missing module"
