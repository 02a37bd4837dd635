#!/bin/bash
# A program with a schedule belongs to a managed application, and each node runs it by its own schedule. That is
# documented, so it should be no conflict: users should be able to start other programs meanwhile.
. "$(dirname "$0")/../lib.bash"
port=41535 nodes=2
rules "<application name='shop'><programs><program name='db'><start_sequence>1</start_sequence></program><program name='backup'/></programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<'X'
[group:shop]
programs=db,backup
[program:db]
command=sleep 1000
autostart=false
[program:other]
command=sleep 1000
autostart=false
[program:backup]
command=sleep 5
schedule=*/8 * * * * *
X
done
cluster
soon eval '{ at 1 status shop:backup; at 2 status shop:backup; } | grep RUNNING' || untried "backup does not run"
sleep 1.5
state=$(at 1 sstate | sed -n 2p | tr -s ' ' | cut -d' ' -f3)
said=$(at 1 start_process CONFIG other:other | tail -n 1)
grep -qE 'BAD_SUPVISORS|CONCILIATION' <<<"$said$state" && wrong "while the job runs the cluster is in $state, and a start of another program says: $said"
right "the cluster is in $state, and another program starts: $said"
