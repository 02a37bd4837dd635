#!/bin/bash
# A deploy widens a shared path to the uploads. Restoring its snapshot keeps them, and so does the undo of that restore.
# An older archive removes them, and says so.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=1
gates
form
own=$'shared=data/shop.db\nsticky=true' store v1
launch v1
must 0 sv 1 run shop -- sh -c 'mkdir data/up && date >data/up/photo' </dev/null
must 0 sv 1 data save shop "$d/shop.tar.gz"
own=$'shared=data/\nsticky=true\nprepare_once=true' store v2
must 0 ship 1 v2
must 0 sv 1 rollback shop
for step in restore undo 'second undo'; do
	ends_with 0 'does not cover shared/data/up,' sv 1 data restore shop --from "$(advised_state)" --yes
	test -s "$(seat cwd)/data/up/photo" || wrong "the $step has removed the upload"
done
ends_with 0 'has no files in shared/data/up:' sv 1 data restore shop "$d/shop.tar.gz" --yes
must 0 sv 1 data restore shop --from "$(advised_state)" --yes
now "the undo has not brought the upload back" test -s "$(seat cwd)/data/up/photo"
right "no restore removes the uploads silently"
