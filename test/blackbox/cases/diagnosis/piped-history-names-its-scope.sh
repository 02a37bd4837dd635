#!/bin/bash
# If a pipe makes history or logs read only one node, a user at a terminal is told so. A script is told nothing.
. "$(dirname "$0")/../lib.bash"
port=29910 nodes=2
for n in 1 2; do node $n <<<$'[program:plain]\ncommand=sleep 1000'; done
cluster
client="$SUPERVISORCTL -s http://127.0.0.1:$((port + 1))"
advice='reads only the node n1.*--nodes all'
for command in history logs 'logs plain'; do
	said=$(on_terminal sh -c "$client $command | cat")
	grep -q "$advice" <<<"$said" || wrong "'$command | cat' does not say that it leaves n2 out: $said"
	for script in "$command 2>&1 | cat" "$command --nodes all | cat" "$command --nodes n1 | cat" "$command"; do
		said=$(on_terminal sh -c "$client $script")
		! grep -q "$advice" <<<"$said" || wrong "'$script' gets the advice: $said"
	done
done
conf <<<$'[program:plain]\ncommand=sleep 1000'
up
said=$(on_terminal sh -c "$SUPERVISORCTL -c $d/s.conf history | cat")
! grep -q -- --nodes <<<"$said" || wrong "a daemon without a cluster speaks of other nodes: $said"
right "only a user at a terminal is told of the nodes that a pipe leaves out"
