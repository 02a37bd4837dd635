#!/bin/bash
# A program of another user and a new user of the app get a HOME too. A template's check runs as the reader's user.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
[ "$(id -u)" = 0 ] || skip "needs root"
nodes=1 drop=''
unset HOME
for user in 54321 54322; do
	app $user <<X
[app:shop]
path=$d/srv
user=$user
shell=true
shared=run/
prepare=touch ~/prepared && echo prepared >/dev/stdout
[program:web]
command=test -e ~/prepared && ./bin/web
[program:proxy]
user=54323
command=sleep 1000
pre_start=touch ~/\$SUPERVISOR_RELEASE && echo started >/dev/stderr
restart_on_change=run/
[template:proxy]
source=proxy.tmpl
target=run/proxy.conf
check=touch $d/flags/checked
X
	echo text >$user/proxy.tmpl
done
bare
must 0 ship 1 54321
python3 -c 'import sqlite3; sqlite3.connect("srv/home-54321/db").execute("create table t (a)")'
must 1 ship 1 54322
grep -q 'home-54321/db.*disposable=/db' <<<"$said" || wrong "the refusal does not name the database in HOME: $said"
rm srv/home-54321/db
must 0 ship 1 54322
must 0 ls srv.home-54323/{1,2}
[ "$(stat -c %u flags/checked)" = 54323 ] || wrong "the check has not run as the user of the proxy"
right "each user has a HOME that outlives versions"
