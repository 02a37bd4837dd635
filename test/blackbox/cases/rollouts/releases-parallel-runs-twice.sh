#!/bin/bash
# The cluster runs web once. It has failed on n2 to n5, because there was no release yet. deploy --parallel 4 must not start it on several nodes.
# It is a race, so the case has up to four rounds.
# With CONTROL=1 the trigger is left out.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31750 nodes=5
rules "<application name='shop'><start_sequence>1</start_sequence><programs><program pattern='web'><identifiers>n2,n3,n4,n5</identifiers><start_sequence>1</start_sequence>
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
startretries=0
X
	mkdir "$d/$n/srv"
done
cluster
sleep 3
for round in 1 2 3 4; do
	release v$round "[ -e $d/broken ] && exit 1; exec sleep 1000"
	at 1 deploy shop "$d/v$round" --soak 0 --parallel "${CONTROL:-4}" >/dev/null
	sleep 2
	count=$(copies)
	[ "$count" -le 1 ] || wrong "after deploy $round, web runs $count times"
	touch "$d/broken"
	at 1 stop_application shop >/dev/null
	for n in 2 3 4 5; do at $n start shop:web; done >/dev/null
	sleep 1
	rm "$d/broken"
done
right "web never ran twice"
