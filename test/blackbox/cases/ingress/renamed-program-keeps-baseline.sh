#!/bin/bash
# Requests that have always failed do not count against a renamed program, even if its predecessor is gone by then.
# needs: root curl ip ss unshare
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1 own=$'sticky=true\nshared=data/'
for code in v1 v2; do
	# The node is still replacing the workers when the old server has stopped, and then drops its program.
	version $code sick=3 max_per_node=1 '[program:worker]' 'command=sleep 600' replicas=2
done
sed -i s/program:web/program:server/ "$d/v2/supvisors.conf"
gates
form
launch v1
traffic 1
flowing 60
mark
must 0 ship 1 v2 --soak 3
calm
grep -qE 'requests failed \(previous version: [1-9]' <<<"$said" || wrong "the old requests are forgotten: $said"
now "the servers overlap" test "$(events 'begin|gone' | cut -d' ' -f2,5 | xargs)" = 'gone v1 begin v2'
right "the version was compared with its predecessor"
