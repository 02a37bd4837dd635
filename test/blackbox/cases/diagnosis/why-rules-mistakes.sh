#!/bin/bash
# The rules are malformed, and then name an unknown node. "why" should follow each correction at once. After a
# conciliation, it should describe the copy that still runs.
. "$(dirname "$0")/../lib.bash"
port=28870 nodes=2
place_on() {
	rules "<application name='web'><programs><program name='web'><start_sequence>1</start_sequence>
<identifiers>$1</identifiers></program></programs></application><application name='twice'/>"
}
says() { [[ $(at 1 why "$1") =~ $2 ]]; }
expect() { soon says "$@" || wrong "why lacks '$2': $(at 1 why "$1")"; }
rules '<application>'
for n in 1 2; do
	printf '[program:%s]\ncommand=sleep 1000\nautostart=%s\nstartsecs=0\n' web false twice true |
		node $n "rules_files=$d/rules.xml"
done
cluster
expect web 'the rules could not be loaded; supervisorctl doctor'

place_on n9
at 1 reread_rules
soon eval 'at 1 conciliate SENICIDE | grep -q True' || untried "there is no conflict"
expect twice '^twice is RUNNING.*twice is STOPPED'
soon settled || untried "the conciliation does not end"
at 1 start_application CONFIG web
expect web 'start_process CONFIG web tries again'
expect web 'match no node'
place_on n2
at 1 reread_rules
! says web 'match no node' || wrong "the warning outlasts its rules"
right "why follows the rules"
