#!/bin/bash
# A returning node prepares an app for a long time. That holds back neither its other programs nor the deploy of another app.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
for v in 1 2; do
	app v$v <<<$'[app:shop]\nprepare=./bin/install\n[program:web]\ncommand=./bin/web each\nreplicas=all'
	script "$d/v$v/bin/install" "while [ -e $d/flags/slow ]; do sleep 0.1; done"
	app b$v <<<$'[app:blog]\n[program:posts]\ncommand=./bin/web each\nreplicas=all'
done
members <<<$'[program:proxy]\n'"command=$d/probe each"
form
must 0 ship 1 v1
must 0 ship 1 b1
off 2
must 0 ship 1 v2
touch "$d/flags/slow"
mark
boot 2
await "the ordinary program waits for shop" on proxy "n1 n2"
await "blog waits for shop" on posts "n1 n2"
complete
must 0 ship 1 b2
await "n2 does not get the new version of blog" eval 'on posts "n1 n2" && all_have posts SUPERVISOR_RELEASE 2'
await "doctor does not name the catch-up" eval "sv 2 doctor | grep 'starts no replica of shop' >/dev/null"
! seen begin web || wrong "n2 has started the old version of shop"
rm "$d/flags/slow"
await "n2 does not catch up" on web "n1 n2"
now "n2 runs the old version" all_have web SUPERVISOR_RELEASE 2
right "apps catch up independently"
