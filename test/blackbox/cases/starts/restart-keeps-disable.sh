#!/bin/bash
# A user disables a program on a node that has no disabilities_file. It stays disabled after a restart of the daemon.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44180 nodes=1
node 1 <<X
[program:importer]
command=sh -c "echo start importer >>$d/events; exec sleep 1000"
X
cluster
soon sees 1 RUNNING importer || untried "the program does not start"
ends_with 0 '' at 1 disable importer
shut_down 1
forget_events
cluster
soon 3 happened start && wrong "the disabled program runs after a restart of the daemon"
ends_with 0 '' at 1 enable importer
shut_down 1
cluster
soon happened start || wrong "the enabled program does not run after a restart of the daemon"
right "disable and enable are stored"
