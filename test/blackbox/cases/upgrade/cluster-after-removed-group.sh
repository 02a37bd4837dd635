#!/bin/bash
# A start sequence waits for a program (wait_exit). Meanwhile "update" removes a group whose turn is still to come, and
# the daemon is upgraded in place. The daemon should go on.
. "$(dirname "$0")/../lib.bash"
port=41534 nodes=1
application() { echo "<application name='$1'><start_sequence>$2</start_sequence><programs><program name='$3'><start_sequence>1</start_sequence>$4</program></programs></application>"; }
rules "$(application first 1 migrate '<wait_exit>true</wait_exit>')$(application second 2 web)$(application third 3 api)"
programs=$'[group:first]\nprograms=migrate\n[program:migrate]\ncommand=sleep 9\nautostart=false\nstartsecs=0\n[group:third]\nprograms=api\n[program:api]\ncommand=sleep 1000\nautostart=false\n'
node 1 "rules_files=$d/rules.xml" <<<"$programs"$'[group:second]\nprograms=web\n[program:web]\ncommand=sleep 1000\nautostart=false'
start 1
soon eval 'at 1 status first:migrate | grep RUNNING' || untried "migrate does not run"
node 1 "rules_files=$d/rules.xml" <<<"$programs"
at 1 update >/dev/null
at 1 upgrade >/dev/null
soon eval 'at 1 status third:api | grep RUNNING' && right "the sequence goes on with the third group"
kill -0 "$node1" 2>/dev/null || wrong "the daemon has died: $(grep -a -m1 '^panic' "$d/1/out")"
wrong "api is $(at 1 status third:api | tr -s ' ')"
