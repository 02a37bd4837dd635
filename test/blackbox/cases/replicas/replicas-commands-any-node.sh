#!/bin/bash
# A laptop talks to one node, and the replicas run on the others. The everyday commands act where the replica runs.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=web
[program:web]
command=$d/probe
replicas=2
X
form
await "web_0 and web_1 do not run once each" runs web 2
await "apps is not what runs" honest 1
n=$(other "$(node_of web)")
first=$(pid_of web_0)
second=$(live web_1)
must 0 sv "$n" pid shop:web_0
grep -qw "$first" <<<"$said" || wrong "pid says '$said', but web_0 is $first"
await "tail does not show the output of web_0" eval "sv $n tail shop:web_0 | grep -q 'ready web_0 $first'"
await "logs shop:web does not show both replicas" eval "[ \$(sv $n logs shop:web | grep -c 'ready web_[01] ') = 2 ]"
must 0 sv "$n" signal USR1 shop:web_0
await "the signal does not reach web_0" seen usr1 web_0
! seen usr1 web_1 || wrong "the signal for web_0 reached web_1"
sv "$n" start shop:web_0 >/dev/null 2>&1
sleep 1
once
must 0 sv "$n" restart shop:web_0
await "after restart, web_0 does not run once" runs web 2
now "restart has left the old web_0" dead "$first"
n=$(other "$(node_of web)")
must 0 sv "$n" stop shop:web_0
now "stop ended with 0, but web_0 runs" named web web_1
must 0 sv "$n" start shop:web_0
await "after start, web_0 does not run once" runs web 2
now "commands for web_0 have restarted web_1" kept "$second"
must 0 sv "$n" stop shop:web
now "stop shop:web has left replicas" runs web 0
quiet 3 "a stopped replica came back"
now "apps does not say stopped" told "$n" 'shop["state"] == "stopped" and web["desired"] == 0'
must 0 sv "$n" start shop:web
await "start shop:web does not start both" runs web 2
once
right "pid, tail, logs, signal, restart, stop and start act where the replica runs"
