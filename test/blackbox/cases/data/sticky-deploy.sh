#!/bin/bash
# A user makes a spread app sticky. Deploys must keep it with its data, and must fail without its data node.
# weight: 4
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
# variant LINES...: writes the folder v1 with these lines in [app:shop].
variant() {
	app v1 < <(printf '%s\n' '[app:shop]' shared=data/ shell=true "$@" '[program:web]' 'command=exec ./bin/web' replicas=3)
}
refused() {
	must 1 ship 1 v1
	grep -q "$1" <<<"$said" || wrong "the refusal does not say '$1': $said"
}
variant sticky=false
bare
must 0 ship 1 v1
await "web is not spread" on web "n1 n2 n3"

variant sticky=true
refused 'runs on n1, n2, n3.*data move'
variant sticky=true nodes=n3
must 0 ship 1 v1
grep -q 'shop is sticky.*n3' <<<"$said" || wrong "the deploy does not name the data node: $said"
await "web is not on its data node" on web "n3 n3 n3"

variant sticky=true 'prepare_once=touch data/migrated' 'after=touch data/after'
must 0 ship 1 v1 --first n1
must 0 sv 1 run shop -- ls data/migrated data/after </dev/null
now "web has left its data" on web "n3 n3 n3"
variant sticky=true nodes=n1,n2
refused 'on n3, which the option nodes excludes'

variant sticky=true "prepare=test ! -e $d/hold || { touch $d/flags/preparing; while test -e $d/hold; do sleep 0.1; done; }"
touch hold
ship 1 v1 >behind 2>&1 &
job=$!
await "prepare does not run" test -e flags/preparing
off 3
rm hold
wait "$job" && wrong "a deploy succeeds although its data node is lost: $(cat behind)"
await "the deploy does not name the lost data node" eval 'ship 1 v1 2>&1 | grep -q "on n3, which is lost"'
boot 3
complete
await "web does not return to its data" on web "n3 n3 n3"

variant sticky=false
must 0 ship 1 v1
must 0 sv 1 rebalance
await "sticky=false does not let the app spread" on web "n1 n2 n3"
right "deploys follow the data node"
