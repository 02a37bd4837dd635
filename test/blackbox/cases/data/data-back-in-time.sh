#!/bin/bash
# A restore keeps the shared file that an older archive lacks. A rollback warns that it ends the copies and the stickiness.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=1
gates
form
own=$(printf '%s\n' shared=data/,uploads/ sticky=false)
store v1
launch v1
must 0 sv 1 data save shop "$d/shop.tar.gz"

own=$(printf '%s\n' shared=data/,uploads/,settings.json sticky=true copy_every=1h)
store v2
echo '{}' >v2/settings.json
must 0 ship 1 v2
must 0 sv 1 data restore shop "$d/shop.tar.gz" --yes
grep -q 'does not cover shared/settings.json,' <<<"$said" || wrong "the restore does not name the file: $said"
now "the restore has removed the file" test -s "$(seat cwd)/settings.json"

must 0 sv 1 rollback shop
for loss in 'sticky=false' 'no longer copied'; do
	grep -q "warning.*$loss" <<<"$said" || wrong "the rollback does not say '$loss': $said"
done
right "the restore and the rollback say what the app loses"
