#!/bin/bash
# A restore keeps the shared file that an older archive lacks. A rollback to a version with sticky=false and without copy_every
# keeps the app sticky and its data copied, even after a failed deploy. A deploy of that version ends both.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=2
gates
form
own=$(printf '%s\n' shared=data/,uploads/ sticky=false)
store v1
launch v1
must 0 sv 1 data save shop "$d/shop.tar.gz"

own=$(printf '%s\n' shared=data/,uploads/,settings.json sticky=true copy_every=10s)
store v2
echo '{}' >v2/settings.json
must 0 ship 1 v2
must 0 sv 1 data restore shop "$d/shop.tar.gz" --yes
grep -q 'does not cover shared/settings.json,' <<<"$said" || wrong "the restore does not name the file: $said"
now "the restore has removed the file" test -s "$(seat cwd)/settings.json"

must 0 sv 1 rollback shop --soak 0
own+=$'\nprepare=false' store v3
must 1 ship 1 v3
buy 1 later-1
acknowledged >keys
await "the rollback has ended the copies" survives "$(other "$(place)")" keys
ends_with 0 'data on n' sv 1 data shop

own=$(printf '%s\n' shared=data/,uploads/,settings.json sticky=false)
store v1
ends_with 3 'copy_every: 10s -> 0s' ship 1 v1 --plan
must 0 ship 1 v1 --soak 0
ends_with 0 'not sticky' sv 1 data shop
right "only a deploy ends the copies and the stickiness"
