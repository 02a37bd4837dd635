#!/bin/bash
# A reader who tries data restore should learn the role that it needs. A token for one program should not be told that
# an app with data has none.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
printf '%s\n' '[app:shop]' shared=media/ '[program:web]' command=./bin/web | app shop
bare
must 0 ship 1 shop --soak 0
reader=$(sv 1 token create reader --role read)
narrow=$(sv 1 token create narrow --role operate --programs shop:web)
must 1 by "$reader" sv 1 data restore shop --empty -y
grep -q 'role admin' <<<"$said" || wrong "the refusal does not name the role: $said"
must 0 by "$narrow" sv 1 data
grep -q 'full access' <<<"$said" || wrong "the empty list is not explained: $said"
right "both users learn what they lack"
