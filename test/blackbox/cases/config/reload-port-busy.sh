#!/bin/bash
# The port of a new [fcgi-program:x] belongs to another process, and an administrator runs "supervisorctl reload". Only
# this program should fail. The other programs should run.
# Sources: Supervisor/supervisor#1567, #1569
. "$(dirname "$0")/../lib.bash"
receiver 41501
conf <<<$'[program:shop]\ncommand=sleep 1000\nstartsecs=0'
up
reach shop RUNNING
printf '[fcgi-program:web]\ncommand=sleep 1000\nsocket=tcp://127.0.0.1:41501\n' >>"$d/s.conf"
said=$(ctl reload)
sleep 1.5
soon is shop RUNNING && right "shop runs. reload says: $said"
wrong "reload says '$said', then the daemon and shop are gone: $(grep -E 'ERRO|CRIT|Error' "$d/out" | tail -n 1)"
