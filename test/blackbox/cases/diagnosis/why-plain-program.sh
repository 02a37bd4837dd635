#!/bin/bash
# A user makes mistakes in a program's section, and forgets "update". "why" and the commands on a terminal should say so,
# and name a cause once. Scripts keep Supervisor's lines, and a user who may only read sees no value of an option.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[inet_http_server]
port=127.0.0.1:28835
username=admin
password=first
read_only_username=guest
read_only_password=second
[program:shell]
command=cd /tmp && sleep 1000
startretries=0
[program:crash]
command=sh -c 'echo no database >&2; exit 3'
startsecs=60
startretries=0
[program:web]
command=sleep 1000
startsecs=0
autorestrat=true
X
up
reach shell FATAL
reach crash FATAL
# says_once NAME TEXT...
says_once() {
	local text screen
	screen=$(ctl_on_terminal why "$1" | tr -s ' \n' ' ')
	[[ $screen != *"supervisorctl why $1"* ]] || wrong "why refers to itself: $screen"
	for text in "${@:2}"; do
		[ "$(grep -oF "$text" <<<"$screen" | wc -l)" = 1 ] || wrong "'$text' is not there once: $screen"
	done
}
says_once shell "can't find command"
says_once crash 'no database' 'exit status 3' 'Exited too quickly' 'its working directory is /'
ends_with 0 'program:shell. command: .*/bin/sh -c' ctl why shell
ends_with 0 'command: the message may quote' "$SUPERVISORCTL" -s http://127.0.0.1:28835 -u guest -p second why shell
ends_with 0 'autorestrat: .*autorestart' ctl why web
ends_with 0 'supervisorctl why crash' ctl_on_terminal start crash
ends_with 0 'tail crash stderr.*python3 -u' ctl_on_terminal tail crash
ends_with 7 '^crash: ERROR .spawn error.$' ctl start crash

printf 'stopwaitsecs=3\n[program:new]\ncommand=sleep 1000\nstartsec=0\n' >>"$d/s.conf"
ends_with 0 's.conf was changed.*stopwaitsecs of web; run supervisorctl update web' ctl_on_terminal restart web
ends_with 0 '^web: stopped.web: started$' ctl restart web
ends_with 0 'supervisorctl update new' ctl_on_terminal start new
ends_with 1 '^new: ERROR .no such process.$' ctl start new
ends_with 1 'supervisorctl update new' ctl why new
[[ $(ctl why crash) != *update* ]] || wrong "why blames the change of another program"
ctl reread >/dev/null
says_once web 'stopwaitsecs' 'supervisorctl update web'
ends_with 0 'startsec: .*startsecs' ctl_on_terminal update
[[ $(ctl why web) != *'not loaded'* ]] || wrong "why reports a change that is loaded"
right "each mistake leads to its next step"
