#!/bin/bash
# The file .foreman beside a Procfile sets the port and turns a process off. The daemon should run what foreman runs.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/shop"
for name in web console; do
	echo "$name: echo $name \$PORT >>$d/ran; sleep 100"
done >"$d/shop/Procfile"
printf 'port: 3000\nformation: web=1,console=0\n' >"$d/shop/.foreman"
"$SUPERVISORD" import "$d/shop/Procfile" >"$d/i.conf" || wrong "the import reports a difference"
conf <"$d/i.conf"
up
reach shop:web RUNNING
soon test -s "$d/ran" || timed_out "web has written nothing"
is shop:console STOPPED || wrong "the console is $(state shop:console)"
[ "$(cat "$d/ran")" = 'web 3000' ] || wrong "the daemon runs $(paste -sd, "$d/ran")"
right "it runs as under foreman"
