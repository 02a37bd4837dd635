#!/bin/bash
# A build empties the shared uploads. The deploy prints the command that brings them back. The data that this sets aside, and
# the copy, can be saved and restored by name too. Another app accepts the archive with --force. Old snapshots expire.
# weight: 12
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=2
gates
form
options=$'shared=data/,uploads/\nsticky=true\nprepare=./bin/build\ncopy_every=1h'
own=$options store v1 '' state_directory=shop
script v1/bin/build true
launch v1
via=$(other "$(place)")
now "an app without data has a snapshot" test -z "$(states 1 snapshot)"
await "no copy is listed" gives 'copy-.*' states 1 copy
for key in a0 b0; do buy 1 $key; done
acknowledged >before

script v1/bin/build 'rm -rf uploads/*'
ends_with 0 'warning: the command has emptied shared/uploads.*--from snapshot-' ship "$via" v1
snapshot=$(advised_state)
buy 1 later-1
ends_with 0 "^shop: data on .*$snapshot +n[12] +[0-9]+ s old +[0-9.]+ .B +before prepare of version 2" sv "$via" data shop
must 0 sv "$via" data restore shop --from "$snapshot" --yes
aside=$(advised_state)
intact "after the restore" before

echo later-1 >later
must 0 sv "$via" data restore shop --from "$aside" --nodes "n$via" --yes
holds later "$(seat db)" || wrong "the data that was set aside has not returned: $lack"
must 0 sv 1 data save shop copy.tar.gz --from "$(states 1 copy | tail -n 1)"
must 0 sv 1 data save shop shop.tar.gz --from "$snapshot"
unpacked shop.tar.gz before || wrong "the archive of the snapshot: $lack"
ends_with 1 'no running node keeps "../x"' sv 1 data restore shop --from ../x --yes

printf '%s\n' '[app:staging]' shared=data/,uploads/ sticky=true '[program:idle]' 'command=sleep 1000' state_directory=staging |
	app staging
launch staging
ends_with 1 'add --force' sv 1 data restore staging shop.tar.gz --yes
must 0 sv 1 data restore staging shop.tar.gz --yes --force
must 0 sv 1 run staging -- test -s uploads/upload-a0 </dev/null

script v1/bin/build true
for _ in 1 2 3; do must 0 sv 1 deploy "$d/v1" --soak 0; done
kept=$(states 1 snapshot | grep "n$via$")
[ "$(wc -l <<<"$kept")" = 2 ] || wrong "after three deploys, the data node keeps: $kept"
must 0 sv 1 deploy "$d/v1" --soak 0 --force
now "a forced deploy has taken a snapshot" test "$(states 1 snapshot | grep "n$via$")" = "$kept"
right "each kept state came back by its name"
