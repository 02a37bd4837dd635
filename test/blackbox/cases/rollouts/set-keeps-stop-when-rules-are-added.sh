#!/bin/bash
# With restore_state, a user has stopped a plain program on every node, and the next set gives it rules. It must stay
# stopped. If that set fails and the user starts the program, a corrected set must not bring the stop back.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=46330 nodes=2
for n in 1 2; do
	fleet_node $n </dev/null
	sed -i 's/^\[supervisord\]/&\nrestore_state=true/' "$d/$n/s.conf"
done
mkdir "$d/set"
write_set() {
	printf '[program:%s]\ncommand=sh -c "touch %s; exec sleep 1000"\nstartsecs=0\n%s\n' \
		mailer "$d/mailed" "$1" sender "$d/sent" "$1" >"$d/set/a.conf"
}
write_set
cluster
ends_with 0 'set 1 is in use' at 2 apply --yes --soak 0 "$d/set"
ends_with 0 '' at 2 stop --nodes all mailer sender
rm -f "$d/mailed" "$d/sent"
write_set autostart=false
for name in mailer sender; do
	echo "<application name='$name'><start_sequence>1</start_sequence><programs><program name='$name'><start_sequence>1</start_sequence></program></programs></application>"
done | sed '1s/^/<root>/; $s|$|</root>|' >"$d/set/rules.xml"
printf '[program:broken]\ncommand=false\nstartretries=0\n' >"$d/set/b.conf"
ends_with 1 'sender was stopped, and stays stopped' at 2 apply --yes --soak 0 "$d/set"
[ -e "$d/sent" ] && wrong "the failed roll-out has started sender"
ends_with 0 '' at 1 start --nodes n1 sender
rm "$d/set/b.conf"
ends_with 0 'mailer was stopped, and stays stopped' at 2 apply --yes --soak 0 "$d/set"
soon 6 test -e "$d/mailed" && wrong "the stopped program runs again"
at 1 status --nodes all sender | grep -q RUNNING || wrong "the withdrawn stop holds sender back"
at 1 doctor | grep mailer && wrong "doctor reports the stopped program"
ends_with 0 '' at 1 start mailer
soon test -e "$d/mailed" || wrong "start does not start mailer"
right "mailer stays stopped until it is started"
