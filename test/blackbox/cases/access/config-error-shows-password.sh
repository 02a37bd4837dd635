#!/bin/bash
# An admin writes a password with a percent sign into a file. docs/cluster/access.md: a reader sees no environment, and a user
# with programs= no other program.
# CONTROL=1 writes the sign twice, as is right.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/conf.d"
conf <<X
[inet_http_server]
port=127.0.0.1:33223
[user:guest]
password=guest
programs=web
[program:web]
command=sleep 1000
[include]
files=$d/conf.d/*.conf
X
up
printf '%s\n' '[program:pay]' 'command=sleep 1000' "environment=DB_PASSWORD='hunter2%${CONTROL:+%}zz'" >"$d/conf.d/new.conf"
guest() { "$SUPERVISORCTL" -s http://127.0.0.1:33223 -u guest -p guest "$@" 2>&1; }
guest status web | grep -q web || untried "guest cannot log in"
guest plan | grep -q hunter2 && wrong "a reader of web alone gets from plan: $(guest plan | grep hunter2 | sed 's/.*environment: //')"
right "plan shows no password"
