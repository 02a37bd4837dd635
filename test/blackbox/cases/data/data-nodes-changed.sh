#!/bin/bash
# A deploy whose option nodes moves the shop away from a database is refused, wherever that file is.
# After a rollback, a restore onto a node that never ran the sharing version gives the shop its rows and uploads.
# weight: 3
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=2
gates
form
# variant LINES...: writes the folder v1 with these lines in [app:shop].
variant() {
	own=$(printf '%s\n' "$@")
	store v1 db=shop.db replicas=2
}
refused() {
	must 1 ship 1 v1
	grep -q "n1: .*$1" <<<"$said" || wrong "the refusal does not say '$1': $said"
}
variant nodes=n1
launch v1
buy 1 a0
variant nodes=n2
refused 'releases/1/shop.db.*data move'
variant nodes=n2 disposable=shop.db,uploads/
must 3 ship 1 v1 --plan

shared=shared=shop.db,uploads/
variant nodes=n1 $shared sticky=false
must 0 ship 1 v1
variant $shared
echo nodes=n2 >>v1/supvisors.conf
must 1 ship 1 v1
variant nodes=n2 $shared sticky=false
must 3 ship 1 v1 --plan

variant sticky=true disposable=shop.db,uploads/
must 0 ship 1 v1
blackout 2
variant sticky=true $shared
await "the deploy without n2 fails" ship 1 v1
must 0 sv 1 rollback shop
must 0 sv 1 data save shop "$d/shop.tar.gz"
back 2
await "n2 does not copy the sharing version" eval 'find "$d/2" -name 4.archive | grep -q .'
must 0 sv 1 data restore shop "$d/shop.tar.gz" --nodes n2 --yes
await "the shop does not move" on web "n2 n2"
intact "after the restore"
right "the shop changes its node only with its data"
