#!/bin/bash
# memmon, httpok and cesi restart a process of one host with stopProcess and startProcess. With replicas=all the other hosts keep theirs.
# CONTROL=1 gives each node an ordinary program.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
[ -n "$CONTROL" ] || option=replicas=all
members <<<"[program:proxy]
command=$d/probe each
$option"
form
await "the case could not be tried: proxy does not run" on proxy "n1 n2 n3"
others=$(live | grep -v ' n3 ')
mark
must 0 python3 -c "
import xmlrpc.client
host = xmlrpc.client.ServerProxy('http://ops:case-password@127.0.0.1:$((port + 3))').supervisor
host.stopProcess('proxy:proxy'); host.startProcess('proxy:proxy')"
kept "$others" || wrong "a restart at n3 took $(most_down proxy) of 3 copies down at once"
await "proxy is not back" on proxy "n1 n2 n3"
right "only the copy of n3 was restarted"
