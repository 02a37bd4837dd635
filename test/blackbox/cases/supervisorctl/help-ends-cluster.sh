#!/bin/bash
# A user asks what a command does: "supervisorctl sshutdown --help". Help or a refusal is right. The cluster must run
# on.
# CONTROL=1 asks "help sshutdown" instead.
. "$(dirname "$0")/../lib.bash"
port=31110 nodes=2
for n in 1 2; do
	node $n <<'X'
[program:db]
command=sleep 1000
X
done
cluster
if [ "$CONTROL" ]; then said=$(at 1 help sshutdown); else said=$(at 1 sshutdown --help); fi
gone() { ! at 2 status db | grep -qE 'RUNNING|STARTING'; }
soon 8 gone && wrong "sshutdown --help has ended all nodes and programs; it said: $(head -n 1 <<<"$said")"
right "the cluster runs on; the command said: $(head -n 1 <<<"$said")"
