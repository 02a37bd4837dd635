#!/bin/bash
# shop:web runs on n2, and a user runs "supervisorctl stop shop:web" on n1. The command should leave it running, and say
# that it runs on n2.
. "$(dirname "$0")/../lib.bash"
port=41562 nodes=2
for n in 1 2; do node $n <<<$'[group:shop]\nprograms=web\n[program:web]\ncommand=sleep 1000\nautostart=false\nstartsecs=0'; done
cluster
at 2 start shop:web >/dev/null
soon eval 'at 1 sstatus | grep "web .*RUNNING"' || untried "web does not run"
said=$(on_terminal "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" stop shop:web)
[[ $said == *'ERROR (not running)'*'it runs on n2: add --nodes n2'* ]] || wrong "n1 says: $said"
ends_with 0 RUNNING at 2 status shop:web
right "n1 says that web runs on n2"
