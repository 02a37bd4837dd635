#!/bin/bash
# After an undeploy, an app that is not sticky returns to the node with its files. A move makes it sticky.
# A rollback names the snapshot on the former data node, whose restore keeps the
# paths that it does not cover. The later version's state directory is still saved and moved. A state directory that was set
# aside returns with its mode.
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'shared=uploads/\nnodes=n2' version v1
launch v1
must 0 sv 1 run shop -- sh -c 'date >uploads/photo' </dev/null
must 0 sv 1 undeploy shop --yes
own=shared=uploads/ version v2 '' state_directory=shop
launch v2
now "the app has started without its upload" test -s "/proc/$(pid_of web)/cwd/uploads/photo"

must 0 sv 1 data move shop n2
date >"$(seat STATE_DIRECTORY)/session"
state=$(dirname "$(seat STATE_DIRECTORY)")
mode=$(stat -c %a "$(seat STATE_DIRECTORY)")
must 0 sv 1 run shop -- sh -c 'mkdir media && date >media/film' </dev/null
own=$'shared=uploads/,media/\nprepare_once=true' version v3 '' state_directory=shop,queue
must 0 ship 1 v3
must 0 cp v3/supvisors.conf "$state/queue/job"
must 0 sv 1 data move shop n1
aside=$(advised_state)
ends_with 0 'does not undo prepare_once.*--from snapshot-[0-9]+-n2' sv 1 rollback shop
snapshot=$(advised_state)
ends_with 1 'lacks shared/media.*data move' sv 1 data restore shop --from "$snapshot" --nodes n2 --yes
must 0 sv 1 run shop -- sh -c 'date >uploads/later' </dev/null
ends_with 0 'does not cover shared/media, state/queue,' sv 1 data restore shop --from "$snapshot" --yes
undo=$(advised_state)
must 0 sv 1 run shop -- sh -c 'test -s media/film && test ! -e uploads/later' </dev/null
await "doctor does not name the later writes" doctor_names 1 "${undo%-n1}"
must 0 sv 1 data restore shop --from "$undo" --yes
await "doctor names the data that was restored" eval '! doctor_names 1 "${undo%-n1}"'
must 0 sv 1 data save shop "$d/shop.tar.gz"
must 0 tar -tf shop.tar.gz state/queue/job shared/media/film shared/uploads/later
must 0 sv 1 data move shop n2
now "the move has left the later version's state directory behind" test -s "$state/queue/job"
must 0 sv 1 data restore shop --empty --yes
must 0 sv 1 run shop -- sh -c 'test -d media/ && test ! -e media/film' </dev/null
must 0 sv 1 data restore shop --from "$aside" --yes
now "the state directory has lost the mode $mode" test "$(stat -c %a "$(seat STATE_DIRECTORY)")" = "$mode"
right "the app has found its files, and the rollback its snapshot"
