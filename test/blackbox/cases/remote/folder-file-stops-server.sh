#!/bin/bash
# A user has logged in to a server with the group shop. The current folder has a supervisord.conf with its own group shop, whose daemon
# is down. There, "supervisorctl stop 'shop:*'" must ask for --context, and leave the server's shop alone.
# needs: root unshare ip
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34940
host 1
guarded 1
own 1 '[group:shop]' 'programs=p1'
said=$("$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes 2>&1) || untried "$(last "$said" 2)"
boot 1
running 1
invite 1 admin admin
log_in "$svc"
printf '%s\n' '[supervisord]' '[unix_http_server]' 'file=%(here)s/down.sock' '[program:web]' 'command=sleep 1000' \
	'[group:shop]' 'programs=web' >supervisord.conf
before=$(untouched)
said=$(me stop 'shop:*')
status=$?
[[ $status = 2 && $said = *--context* ]] || wrong "stop ends with $status: $(last "$said" 2)"
[ "$(untouched)" = "$before" ] || wrong "stop has reached the server"
right "the server's shop runs on"
