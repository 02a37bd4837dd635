#!/bin/bash
# The database is down, so the replicas crash and cannot start. With default options they must return.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
app v1 <<X
[app:shop]
[program:web]
command=sh -c 'test ! -e $d/flags/outage && exec ./bin/web'
replicas=2
startretries=0
X
must 0 ship 1 v1
soon runs web 2 || untried "web does not run"
touch "$d/flags/outage"
pid_of web | xargs kill -9
gave_up() { [ "$(sv 1 history | grep -o 'web_[01] is FATAL' | sort -u | wc -l)" = 2 ]; }
soon gave_up || untried "the replicas do not become FATAL"
rm -f "$d/flags/outage"
await "after the outage, the app is still down" runs web 2
right "the app has returned by itself"
