#!/bin/bash
# The app has written its database into its folder. The next version adds that file to shared, in order to keep it.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
[program:web]
command=./bin/web
X
app v2 <<X
[app:shop]
shared=shop.db
[program:web]
command=./bin/web
X
echo "test data" >v2/shop.db
bare
must 0 ship 1 v1
await "web does not run" runs web 1
echo customers >"$(fact "$(pid_of web)" cwd)/shop.db"
said=$(ship 1 v2 2>&1)
status=$?
await "web does not run" runs web 1
data=$(cat "$(fact "$(pid_of web)" cwd)/shop.db")
[ "$data" = customers ] || wrong "after shared=shop.db was added, the deploy ends with $status and the app sees '$data' in place of its live data"
[ $status = 0 ] || grep -q shop.db <<<"$said" || wrong "the deploy fails without naming the file: $(tail -n 1 <<<"$said")"
grep -q "moved releases/1/shop.db" <<<"$said" || wrong "the deploy does not name the move: $said"

# A job of the old version replaces its link, as sed -i does. Then a power cut interrupts another move.
path=$(realpath "$(fact "$(pid_of web)" cwd)/../..")
sed -i s/customers/late/ "$path/releases/1/shop.db"
off 1
rm "$path/releases/2/shop.db"
echo '{"from": "releases/2/shop.db", "to": "shared/shop.db"}' >"$(dirname "$(find "$d/1" -name 2.archive)")/move.json"
form
now "the daemon has not finished the move" grep -qx customers "$path/current/shop.db"
await "web does not run" runs web 1
must 0 sv 1 undeploy shop --yes
now "the late write is lost" grep -qx late "$path/unshared/1/shop.db"
right "the app still sees its live data"
