#!/bin/bash
# The same options on a laptop, without a cluster.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
members <<X
[program:web]
command=$d/probe listen=%(port)d
replicas=3
port=$((port + 10))
[program:agent]
command=$d/probe
replicas=all
[program:db]
command=$d/probe
replicas=1
exclusive=true
[program:spare]
command=$d/probe
replicas=0
[program:plain]
command=$d/probe
port=$((port + 19))
X
form
all() { runs web "$1" && named agent agent && runs db 1 && runs spare "$2" && named plain plain; }
await "three web, one agent, one db, no spare and one plain do not run" all 3 0
[ "$(get port+12 /)" = "web_2 own" ] || wrong "web_2 does not answer on port+2"
[ "$(field 4 plain)" = 0 ] || wrong "port= counts without replicas: plain has PORT=$(field 4 plain)"
await "apps does not end with 0" sv 1 apps
now "apps does not list web, or lists plain" told 1 '"web" in [a["name"] for a in apps] and "plain" not in [a["name"] for a in apps]'
must 0 sv 1 scale web:web=4 spare:spare=1
await "scale has not had its effect" all 4 1
old=$(pid_of web_1)
kill -9 "$old"
await "a replica that was killed does not come back" eval "dead $old && all 4 1"
must 0 sv 1 shutdown
await "the daemon does not end" dead "$(daemon 1)"
now "shutdown has left replicas" named '' ''
form
await "after a restart of the daemon, the counts of scale are gone" all 4 1
once
right "replicas, all, exclusive and scale work on one daemon"
