#!/bin/bash
# n3 is drained, but has nothing to do with db. db cannot start on its only node n1, which lacks the capacity. That should
# be an error of doctor, and raise an alert.
# weight: 4
. "$(dirname "$0")/../lib.bash"
port=43440 nodes=3
pinned() {
	echo "<application name=\"$1\"><programs><program name=\"$1\"><identifiers>n1</identifiers>
		<expected_loading>60</expected_loading></program></programs></application>"
}
rules "$(pinned db)$(pinned batch)"
receiver 43449
for n in 1 2 3; do
	node "$n" "rules_files=$d/rules.xml" <<-X
		[program:db]
		command=sleep 1000
		autostart=false
		[program:batch]
		command=sleep 1000
		autostart=false
		[notify:chat]
		url=http://127.0.0.1:43449/
	X
done
cluster
at 2 drain n3 >/dev/null
at 2 start_process CONFIG batch >/dev/null
at 2 start_process CONFIG db >/dev/null
soon grep -qs 'db.*No resource' "$d/told" || wrong "db is FATAL, but no alert has arrived"
ends_with 2 'db.*No resource' at 2 doctor
right "the alert has arrived, and doctor ends with 2"
