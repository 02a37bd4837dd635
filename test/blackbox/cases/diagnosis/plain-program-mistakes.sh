#!/bin/bash
# A file has a mistyped option, a listener that prints to stdout, a wrong node and a wrong flag. doctor should explain
# each of them, and accept an option that is meant for another tool.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:web]
command=sleep 1000
autorestrat=true
x_owning_team=shop
[eventlistener:ears]
command=sh -c 'echo starting up; exec sleep 1000'
events=TICK_60
startsecs=0
[program:astray]
command=sleep 1000
nodes=n9
[program:flags]
command=sh -c 'echo no flag -prot; seq 12; exit 2'
startretries=0
X
up
says() { ctl "${@:2}" | grep -qE "$1"; }
for text in 'autorestrat: unknown option: write autorestart' 'ears.*no more events' 'astray.*runs nowhere'; do
	soon says "$text" doctor || wrong "doctor lacks '$text': $(ctl doctor)"
done
soon says 'no flag -prot' doctor -o json || wrong "the excerpt lacks its first line: $(ctl doctor -o json)"
soon says 'no more events' why ears || wrong "why says: $(ctl why ears)"
ctl stop ears
! says 'x_owning_team|\(listener\)' doctor || wrong "doctor has a false warning: $(ctl doctor)"
right "doctor explains each mistake"
