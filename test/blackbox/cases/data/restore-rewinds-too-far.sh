#!/bin/bash
# Version 2 has nothing to migrate, and fails to start while a visitor orders. The data is sound, so the deploy prints no
# restore. Later, a migration deletes rows and fails. The restore that it prints brings back all orders. A rollback names
# the snapshot of the deploy that it undoes, and not that of a deploy that was undone before.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=1
gates
form
own=$'shared=data/,uploads/\nsticky=true\nprepare_once=./bin/migrate'
for v in v1 v2 v3; do
	store $v
	script $v/bin/migrate true
done
script v2/bin/web "touch '$d/flags/tried'; until [ -e '$d/flags/sold' ]; do sleep 0.2; done; exit 1"
script v3/bin/migrate "python3 -c \"import sqlite3; sqlite3.connect('data/shop.db').executescript('delete from orders')\"; exit 1"
launch v1
buy 1 first0
behind ship 1 v2
await "version 2 does not start" test -e flags/tried
buy 1 during1
touch flags/sold
joined 1
! advised_state || wrong "the migration has succeeded, but the deploy advises a restore: $said"
[[ $said == *"data shop lists the snapshots"* ]] || wrong "the deploy does not mention the snapshots: $said"

buy 1 later1
ends_with 1 'prepare_once of version 3 is [0-9]+ s old' ship 1 v3
must 0 sv 1 data restore shop --from "$(advised_state)" --yes
intact "after the printed restore"

for number in 4 5; do
	script v3/bin/migrate "echo $number"
	must 0 sv 1 deploy "$d/v3" --soak 0
	ends_with 0 "prepare_once of version $number is.*only if version 1 cannot" sv 1 rollback shop 1
done
right "each printed restore goes back no further than it must"
