#!/bin/bash
# replicas=N in the nodes' own files, and nothing else: the cluster runs N, spread, each with its own port. Every node tells the same truth.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=web,worker
[program:web]
command=$d/probe listen=%(port)d
replicas=6
port=$((port + 10))
service=web
ready_check=http://127.0.0.1:%(port)d/health
[program:worker]
command=$d/probe
replicas=2
X
form
await "web_0 to web_5 do not run once each" runs web 6
await "worker_0 and worker_1 do not run once each" runs worker 2
now "web is not spread evenly" spread web "2 2 2"
now "both workers are on one node" spread worker "1 1"
for n in 1 2 3; do await "apps -o json on n$n is not what runs" honest $n; done
for k in 0 1 2 3 4 5; do
	[ "$(get port+10+k /)" = "web_$k own" ] || wrong "web_$k does not answer on port+$k"
	[ "$(field 4 web_$k)" = $((port + 10 + k)) ] || wrong "web_$k has PORT=$(field 4 web_$k), not $((port + 10 + k))"
	await "the service web lacks the port of web_$k" eval "sv 2 services web | grep -q ':$((port + 10 + k))\b'"
done
must 0 sv 3 apps
now "apps does not say ok, version 0, 6 of 6" told 3 'shop["state"] == "ok" and shop["version"] == 0 and web["desired"] == web["running"] == 6'
lists_agree() { get port+1 /ops/apps >"$d/rest.json" && told 1 "apps == __import__('json').load(open('$d/rest.json'))"; }
await "GET /ops/apps is not the list of apps -o json" lists_agree
once
right "six replicas run two on each node, each on its port, and all nodes say so"
