#!/bin/bash
# A file for Python Supvisors omits autostart for a logger with rules. n1 starts while n2 is off, so no Master starts
# anything. The logger must run, as it does there.
. "$(dirname "$0")/../lib.bash"
port=48750 nodes=2
rules '<application name="logger"><start_sequence>1</start_sequence><programs><program name="logger">
	<start_sequence>1</start_sequence></program></programs></application>'
node 1 "rules_files=$d/rules.xml" <<'X'
[program:logger]
command=sleep 1000
X
start 1
logger_runs() { at 1 status logger | grep -q RUNNING; }
soon logger_runs || wrong "the logger does not run: $(at 1 status)"
right "the logger runs"
