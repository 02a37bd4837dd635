#!/bin/bash
# web needs db, which runs on another node. It waits for one RUNNING replica of db, and not for both.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
members <<X
[group:shop]
programs=web,db
[program:web]
command=$d/probe
replicas=2
nodes=n2,n3
depends_on=db
[program:db]
command=$d/probe gate
replicas=2
nodes=n1
ready_check=log:ready
X
boot 1 2 3
await "db_0 and db_1 are not started" eval 'seen begin db_0 && seen begin db_1'
sleep 4
! seen begin web || wrong "web was started before any db was ready"
touch "$d/flags/db_1"
await "web does not start although db_1 is RUNNING" runs web 2
now "web is not on n2 and n3" on web "n2 n3"
touch "$d/flags/db_0"
await "db does not run twice on n1" on db "n1 n1"
await "apps does not end with 0" sv 2 apps
must 0 sv 2 stop shop:db_0
old=$(pid_of web_0)
must 0 sv 3 restart shop:web_0
await "web_0 does not start again with one db" runs web 2
now "web_0 was not restarted" dead "$old"
sleep 2
now "the start of web has started db_0, which a user had stopped" named db db_1
once
right "web waits for one replica of db, across nodes"
