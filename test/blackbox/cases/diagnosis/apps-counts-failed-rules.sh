#!/bin/bash
# The only application has rules, and its required program is FATAL. "apps" in a script must not end with 0. With
# CONTROL=1, the script names it.
. "$(dirname "$0")/../lib.bash"
port=44310 nodes=1
rules '<application name="shop"><start_sequence>1</start_sequence><programs><program name="shop"><start_sequence>1</start_sequence>
	<required>true</required></program></programs></application>'
node 1 "rules_files=$d/rules.xml" <<X
[program:shop]
command=false
autostart=false
startretries=0
X
cluster
failed() { at 1 status shop | grep -q FATAL; }
soon failed || untried "the program does not fail"
said=$(at 1 apps ${CONTROL:+shop}) && wrong "shop is FATAL, and apps ends with 0 and says: $said"
right "apps reports the failure"
