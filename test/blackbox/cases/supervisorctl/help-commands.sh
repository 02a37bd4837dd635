#!/bin/bash
# A new user looks for commands with "supervisorctl help". The list should have those that help most: why, history,
# doctor, plan, logs, top.
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:a]\ncommand=sleep 1000'
said=$(ctl_on_terminal help)
for command in why history doctor plan logs top upgrade crashes; do grep -qw "$command" <<<"$said" || missing+=" $command"; done
[ -z "$missing" ] && right "all commands are listed"
wrong "help does not list:$missing"
