#!/bin/bash
# The shop loses its database, and later the content of shared, while the mark stays. Neither loss reaches the copy.
# weight: 3
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'shared=data/,uploads/\nsticky=true\ncopy_every=10s'
store v1
launch v1
home=$(place)
spare=$(other "$home")
buy 1 kept-0
acknowledged >keys
says() { "${@:2}" 2>&1 | grep -q "$1"; }
has_copy() { survives "$spare" keys && [ -z "$(find "$d/$spare" -name incoming-copy)" ] && ! says pending sv 1 data shop; }
await "there is no copy" has_copy

database=$(realpath "$(seat db)")
shared=${database%/data/shop.db}
mark
rm "${database:?}"*
await "doctor does not miss the database" doctor_names "$home" 'has lost the database'
pid_of web | xargs kill -9
await "the shop does not start again" seen up web
await "the next copy is not refused" grep -rqsI 'cannot copy.*has lost the database' "$d"
must 1 sv 1 data move shop "n$spare"

rm -r "${shared:?}"/*
await "the shop does not wait for its data" doctor_names 1 "the copy on n$spare"
now "data does not name the folder" says 'shared/data is gone' sv 1 data shop
now "deploy calls the node lost" says 'runs, but has lost' ship 1 v1
must 1 sv 1 data save shop "$d/empty.tar.gz"
sv 1 data restore shop --yes >restored 2>&1 || wrong "the restore fails: $(<restored)"
! grep 'cut off' restored || wrong "the restore calls a running node cut off"
intact "after the restore"
now "a restore does not name the former data" says "on n$spare is set aside" sv 1 data restore shop --nodes "n$home" --empty --yes

must 0 sv 1 undeploy shop --yes
now "data omits an undeployed app" says "shop: data on n$home" sv 1 data
now "data save gives wrong advice" says 'deploy it again' sv 1 data save shop "$d/left.tar.gz"
right "the copy has outlived the loss of the database and of the shared folders"
