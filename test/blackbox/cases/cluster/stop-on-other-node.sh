#!/bin/bash
# shop:web runs on n2, and a user runs "supervisorctl stop shop:web" on n1. The command should stop it, or say that it
# runs on n2.
. "$(dirname "$0")/../lib.bash"
port=41562 nodes=2
for n in 1 2; do node $n <<<$'[group:shop]\nprograms=web\n[program:web]\ncommand=sleep 1000\nautostart=false\nstartsecs=0'; done
cluster
at 2 start shop:web >/dev/null
soon eval 'at 1 sstatus | grep "web .*RUNNING"' || untried "web does not run"
said=$(on_terminal "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" stop shop:web)
grep -qE 'n2|41564|start_process|stop_process' <<<"$said" && right "$said"
soon eval 'at 2 status shop:web | grep -q STOPPED' && right "web is stopped: $said"
wrong "n1 says: $said"
