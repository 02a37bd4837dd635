#!/bin/bash
# check, deploy --plan and deploy warn of shell syntax in prepare and of a script with Windows line ends.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
prepare=./bin/install && ./bin/build
after=./bin/announce
[program:web]
command=./bin/built
X
script v1/bin/install "cp bin/web bin/built"
script v1/bin/announce true
sed -i 's/$/\r/' v1/bin/announce
warns() {
	[ "$(grep -c 'prepare: &&.*shell=true' <<<"$said")" = 1 ] || wrong "$1 does not name shell=true once: $said"
	grep -q 'after: bin/announce has Windows line ends' <<<"$said" || wrong "$1 misses the line ends: $said"
	! grep -q 'warning.*bin/built' <<<"$said" || wrong "$1 warns of a file that prepare creates: $said"
}
must 1 "$SUPERVISORD" check "$d/v1"
warns check
bare
must 3 sv 1 deploy "$d/v1" --plan
warns "the plan"
must 1 ship 1 v1 # The after command fails, as the warning says.
said=${said%%changing*}
warns deploy
sed -i 's/$/\r/' v1/supvisors.conf
must 3 sv 1 deploy "$d/v1" --plan
grep -q 'supvisors.conf differs only.*line ends' <<<"$said" || wrong "the plan names no change: $said"
right "the warnings come before anything changes"
