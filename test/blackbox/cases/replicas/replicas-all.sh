#!/bin/bash
# replicas=all, for a log shipper: one on each eligible node, also on one that joins later. A drain stops it last.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2 joining=1
programs="[group:shop]
programs=web,agent,edge
[program:web]
command=$d/probe linger=2
replicas=2
[program:agent]
command=$d/probe each
replicas=all
port=$((port + 10))
[program:edge]
command=$d/probe each
replicas=all
nodes=n2,n3"
members <<<"$programs"
form
await "agent does not run once on each node" on agent "n1 n2"
await "web_0 and web_1 do not run once each" runs web 2
await "edge does not run on n2 alone" on edge n2
now "the processes are not named agent" named agent "agent agent"
now "agent does not have PORT=P on each node" all_have agent PORT $((port + 10))
before=$(live)
nodes=3
member 3 <<<"$programs"
boot 3
complete
await "the new node gets no agent" on agent "n1 n2 n3"
await "the new node gets no edge" on edge "n2 n3"
now "the new node has moved something" kept "$before"
await "apps does not want 3 agents and 2 edges" told 1 'agent["desired"] == agent["running"] == 3 and edge["desired"] == edge["running"] == 2'
n=$(node_of web_0)
o=$(other "$n")
mark
must 0 sv "$o" drain "n$n"
await "the drained node still runs something" eval "! live | grep -q ' n$n '"
await "web does not run elsewhere" runs web 2
{
	events gone web
	events down agent
} | grep " n$n " | sort -n | tail -n 1 | grep -q ' agent ' || wrong "the drain stopped agent before web had ended"
await "a drained node makes the application degraded" sv "$o" apps
must 0 sv "$o" undrain "n$n"
await "after undrain, the node gets no agent" on agent "n1 n2 n3"
once
right "one agent runs on each node, a new one too, and a drain stops it last"
