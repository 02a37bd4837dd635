#!/bin/bash
# The rules pin two steps to one host: "mount" (wait_exit, required) and then "db". The host reboots, which undoes the mount, while the
# other node stays up. The database must not start before the mount has run again.
. "$(dirname "$0")/../lib.bash"
port=41810 nodes=2
step() { echo "<program name=\"$1\"><identifiers>n2</identifiers><start_sequence>$2</start_sequence><required>true</required>$3</program>"; }
rules "<application name=\"store\"><start_sequence>1</start_sequence><programs>
	$(step mount 1 '<wait_exit>true</wait_exit>')$(step db 2)</programs></application>"
cat >"$d/db" <<X
if [ -e $d/mounted ]; then echo mounted; else echo bare; fi >>$d/starts
exec sleep 1000
X
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<-X
		[program:mount]
		command=sh -c "sleep 1 && touch $d/mounted"
		autostart=false
		autorestart=false
		startsecs=0
		[program:db]
		command=sh $d/db
		autostart=false
		[group:store]
		programs=mount,db
	X
done
cluster
soon grep -q mounted "$d/starts" || untried "db does not start"

kill "$node2"
wait "$node2"
rm "$d/mounted" "$d/starts"
soon eval 'at 1 instance_status n2 | grep -q STOPPED' || untried "n1 does not notice that n2 is down"
start 2
soon test -s "$d/starts" || wrong "db does not start after the reboot"
grep -q bare "$d/starts" && wrong "after the reboot, db has started without its required step mount"

# The same holds if the user stops the application for the reboot, and restarts the database through the other node.
soon settled || untried "the sequence does not end"
at 1 stop_application store >/dev/null
kill "$node2"
wait "$node2"
rm "$d/mounted" "$d/starts"
start 2
soon settled || untried "n2 does not return"
said=$(at 1 restart store:db) || wrong "the restart fails: $said"
at 2 status store:db | grep -q RUNNING || wrong "db does not run on n2: $(at 1 sstatus)"
soon test -s "$d/starts" && grep -q mounted "$d/starts" || wrong "the restart has started db without mount"
right "after the reboot, mount has run before db"
