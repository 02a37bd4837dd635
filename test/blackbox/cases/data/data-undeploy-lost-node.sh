#!/bin/bash
# After undeploy, a lost data node does not block the app's name. A deploy installs the version without its migration, and the app
# waits for data restore. With sticky=false, the app starts at once. An app whose option nodes admits only the lost node needs
# no undeploy.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
says() { "${@:2}" 2>&1 | grep -q "$1"; }
nodes=3
gates
form
own=$(printf '%s\n' shared=data/,uploads/ sticky=true copy_every=10s "prepare_once=touch $d/flags/migrated" "after=touch $d/flags/after")
store v1
launch v1
own=$(printf '%s\n' shared=data/,uploads/ sticky=false)
store v2
lose_and_undeploy() {
	home=$(place)
	via=$(other "$home")
	blackout "$home"
	await 30 "n$home does not count as lost" says lost sv "$via" data shop
	soon 30 says OPERATION sv "$via" sstate
	must '0|1' sv "$via" undeploy shop --yes
}

lose_and_undeploy
rm "$d/flags/migrated" "$d/flags/after"
must 0 ship "$via" v1
for text in 'supervisorctl data restore shop' 'prepare_once does not run' 'after does not run'; do
	grep -q "warning.*$text" <<<"$said" || wrong "the deploy does not say '$text': $said"
done
[[ ! -e $d/flags/migrated && ! -e $d/flags/after ]] || wrong "a command has run without the data"
await 20 "doctor does not say that the shop waits" says 'waits for its data node' sv "$via" doctor
runs web 0 || wrong "the shop runs without its data"
must 0 sv "$via" data restore shop --empty --yes
await 20 "the restored shop does not serve" gives ' 200' ask "$via" /
must 0 ship "$via" v1
[ -e "$d/flags/migrated" ] || wrong "the next deploy does not migrate: $said"

back "$home"
await 20 "the shop does not run on one node" runs web 1
lose_and_undeploy
must 0 ship "$via" v2
grep -q 'warning.*starts without the data' <<<"$said" || wrong "the deploy does not name the data that it leaves: $said"
await 20 "the shop does not serve with sticky=false" gives ' 200' ask "$via" /

back "$home"
home=$(place)
via=$(other "$home")
for i in "$home" "$via"; do own=$'shared=data/,uploads/\nsticky=true\n'"nodes=n$i" store "on-n$i"; done
must 0 ship "$via" "on-n$home"
blackout "$home"
await "n$home does not count as lost" says lost sv "$via" data shop
soon says OPERATION sv "$via" sstate
ends_with 1 'deploy .*first' sv "$via" data restore shop --empty --yes
ends_with 0 'will not start yet' ship "$via" "on-n$via"
runs web 0 || wrong "the shop runs on its new node without data"
must 0 sv "$via" data restore shop --empty --yes
await "the shop does not serve on its new node" gives ' 200' ask "$via" /
right "the shop runs again without its lost data node"
