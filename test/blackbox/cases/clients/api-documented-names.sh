#!/bin/bash
# A script follows the text of the Supvisors XML-RPC API: supvisors.getState(), the member 'loading' of a rule, and start_args without
# arguments. All three should work. After each start and stop, the node should list the new state at once.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
members <<<$'[program:tool]\ncommand=sleep 1000\nautostart=false\nstartsecs=0'
form
must 0 python3 - "$((port + 1))" <<'X'
import sys, xmlrpc.client
node = xmlrpc.client.ServerProxy(f'http://ops:case-password@127.0.0.1:{sys.argv[1]}')
s = node.supvisors
assert s.getState()['fsm_statename'] == 'OPERATION'
assert s.get_process_rules('tool')[0]['loading'] == 0
for _ in range(5):
    s.start_process('LOCAL', 'tool')
    assert node.supervisor.getProcessInfo('tool')['pid'] > 0
    s.stop_process('tool')
    assert node.supervisor.getProcessInfo('tool')['pid'] == 0
assert s.start_args('tool')
X
must 0 get port+1 '/ops/info?wait=true&_=1'
must 0 get port+1 '/ops/audit?wait=true&_=1'
right "all work as written"
