#!/bin/bash
# Staging is a copy of production's file with another name and port. Production's proxy must not get its replica unnoticed.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
write_app() {
	app "$1" <<X
[app:$1]
nodes=$2
[program:$1]
command=./bin/web
port=$((port + $3))
service=web
stdout_logfile=$d/flags/common.log
X
}
says() { grep -q "$1" <<<"$said" || wrong "'$1' is missing: $said"; }
write_app shop n1 10
bare
must 0 ship 1 shop
write_app staging n1 12
must 3 sv 1 deploy staging --plan
says "shop uses the service web"
says "shop uses the file .*common.log"
write_app staging n2 12
must 0 ship 2 staging
says "shop uses the service web"
! grep -q common.log <<<"$said" || wrong "files of different nodes clash: $said"
reports_clash() { sv 1 doctor | grep -q "service web: shop, staging"; }
is_resolved() { ! sv 1 doctor | grep -q "service web"; }
await "doctor does not report the clash" reports_clash
must 0 sv 1 undeploy staging --yes
await "doctor still reports the clash" is_resolved
right "deploy and doctor name the other app"
