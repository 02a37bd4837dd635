#!/bin/bash
# Data that becomes shared survives a migration, a failed deploy, a node that catches up, and a rollback to an older version.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
version() {
	app "$1" <<X
[app:shop]
sticky=false
disposable=cache
$2
[program:web]
command=./bin/web each $3
replicas=all
ready_check=log:ready
[program:proxy]
command=./bin/web
nodes=n1
restart_on_deploy=false
X
	echo "seed of $1" | tee "$1/db" >"$1/local.ini"
}
version v1
version v2
version bad $'shared=db,cache,local.ini\nprepare_once=sh -c "echo migrated >>db"' fail_on=all
version v4 shared=db,local.ini
folder() { fact "$(live web | awk -v node="n$1" '$2 == node {print $6}')" cwd; }
has() { [ "$(xargs <"$(folder "$1")/$2")" = "$3" ]; } 2>/dev/null
bare
must 0 ship 1 v1
must 0 ship 1 v2
for n in 1 2; do echo "rows$n" >"$(folder $n)/db"; done
proxy=$(pid_of proxy)
echo pages >"$(fact "$proxy" cwd)/cache"
must 1 ship 1 bad
await "the failed deploy has lost the data" has 1 db "rows1 migrated"
now "the failed deploy has changed a shipped file" has 1 local.ini "seed of v2"
now "the data of proxy, which ran from version 1, is lost" has 1 cache pages
now "the old version has no link" test -L "$(folder 1)/db"
now "proxy was not stopped for the move" dead "$proxy"
await "proxy does not run again" runs proxy 1
off 2
await "no deploy succeeds without n2" ship 1 v4 >/dev/null
now "the seed of the failed version is in use" has 1 local.ini "seed of v4"
boot 2
complete
await "n2 does not catch up" has 2 local.ini "seed of v4"
now "n2 has lost its data" has 2 db rows2
must 0 sv 1 rollback shop 1
now "version 1 lacks the data on n1" has 1 db "rows1 migrated"
now "version 1 lacks the data on n2" has 2 db rows2
right "the data follows the app"
