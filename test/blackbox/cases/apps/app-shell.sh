#!/bin/bash
# shell=true covers all commands of an app, except for those of a program that opts out, and for the arguments of run.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
shell=true
prepare=true && touch $d/flags/prepare
prepare_once=true && touch $d/flags/prepare_once
after=true && touch $d/flags/after
[program:web]
command=MODE="a b" ./bin/web listen=\$PORT
port=$((port + 10))
pre_start=true && touch $d/flags/pre_start
ready_check=test -e $d/live/\$SUPERVISOR_PID
[program:plain]
command=./bin/web 'text=\$HOME' other=a|b
shell=false
ready_check=log:ready
X
bare
must 0 ship 1 v1
! grep -q 'warning.*supvisors.conf' <<<"$said" || wrong "deploy warns of a correct app: $said"
for option in prepare prepare_once after pre_start; do
	[ -e "flags/$option" ] || wrong "$option had no shell"
done
now "the assignment is lost" all_have web MODE "a b"
now "shell=false does not win" all_have plain arg_other 'a|b'
must 0 sv 1 run shop:web -- echo "\$PORT" '&&' id </dev/null
[ "$said" = "\$PORT && id" ] || wrong "run has interpreted its arguments: $said"
right "the commands of an app run through the shell"
