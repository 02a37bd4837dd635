#!/bin/bash
# A project has a Procfile and a .env file. init, secret import and deploy run it, without an edit.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
mkdir -p shop/bin
probe shop/bin/web v1
script shop/bin/migrate "touch $d/flags/migrated"
# shellcheck disable=SC2016 # The shell of the program expands $PORT.
printf '%s\n' 'release: ./bin/migrate' 'web: ./bin/web listen=$PORT' 'worker: ./bin/web' >shop/Procfile
printf '%s\n' '# the database' 'export DB_URL="postgres://shop:a b@db/shop"' 'API_KEY=key-1234567' >shop/.env
must 0 "$SUPERVISORCTL" init shop
first=$(cat shop/supvisors.conf) || wrong "init has written no file"
must '1|2' "$SUPERVISORCTL" init shop --name other
[ "$(<shop/supvisors.conf)" = "$first" ] || wrong "a second init has changed the file"
bare
must 0 sock 1 secret import shop shop/.env
must 0 ship 1 shop
now "web does not run" runs web 1
now "worker does not run" runs worker 1
[ -e flags/migrated ] || wrong "the release command has not run"
get "$(field 4 web)" / | grep -q v1 || wrong "web does not answer on its port"
now "a secret has not arrived as written" all_have worker DB_URL 'postgres://shop:a b@db/shop'
[ ! -e "$(fact "$(pid_of web)" cwd)/.env" ] || wrong ".env was uploaded"
right "three commands run the project"
