#!/bin/bash
# A plain program and a replica depend on a managed database of their host. "restart all" and "start all" start the
# database after them, and must not report them as failed. They must still do so if the database does not start.
# weight: 1
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44830 nodes=2
cp "$(command -v sleep)" "$d/sleep"
rules "$(application shop 1 "$(required db 1 n1)$(optional api 2 n2)")"
configure <<X
[group:shop]
programs=db,api
[program:db]
command=$d/sleep 1000
autostart=false
[program:api]
command=sleep 1000
autostart=false
[program:proxy]
command=sleep 1000
depends_on=shop:db
[program:worker]
command=sleep 1000
replicas=all
depends_on=shop:db
X
cluster
is_up() { sees 1 RUNNING shop:db shop:api && at 1 status proxy 'worker:*' >/dev/null; }
soon is_up || untried "the programs do not start: $(at 1 status)"
soon settled || untried "the cluster does not come to rest"

has_started_all() {
	[ "$(grep -cE '^(shop:db|proxy|worker.*): started' <<<"$said")" = 3 ] || wrong "$1 has not reported each start: $said"
}
stop_all() {
	ends_with 0 'proxy: stopped' at 1 stop all
	soon sees 1 STOPPED shop:db || untried "the cluster does not see the stop of the database"
}
ends_with 0 'proxy: started' at 1 restart all
has_started_all "restart all"
stop_all
ends_with 0 'proxy: started' at 1 start all
has_started_all "start all"

stop_all
chmod -x "$d/sleep"
ends_with 7 'proxy: ERROR' at 1 start all
right "the commands report what has become of the dependents"
