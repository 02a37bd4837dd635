#!/bin/bash
# The cluster was started before the first release, so web is FATAL on the nodes where it does not run. A user stops the application.
# The next deploy must leave it stopped.
# With CONTROL=1 the trigger is left out.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31740 nodes=2
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program pattern='web'><start_sequence>1</start_sequence>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>"
for n in $(seq $nodes); do
	node "$n" "rules_files=$d/rules.xml" <<X
[release:shop]
path=%(here)s/srv
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
autostart=false
X
	mkdir "$d/$n/srv"
done
cluster
sleep 3
release v1
release v2
at 1 deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
soon 10 eval '[ "$(copies)" = 1 ]' || at 1 start_application CONFIG shop >/dev/null
soon eval 'at 1 sstatus shop:web | grep -q RUNNING && settled' || untried "web does not run"
at 1 stop_application shop >/dev/null
[ "$(copies)" = 0 ] || untried "shop does not stop"
[ "$CONTROL" ] && for n in 1 2; do
	at $n start shop:web
	at $n stop shop:web
done >/dev/null
at 1 deploy shop "$d/v2" --soak 0 >/dev/null
sleep 3
[ "$(copies)" = 0 ] && right "the application stays stopped"
wrong "deploy has started the application that the user had stopped"
