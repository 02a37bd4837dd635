#!/bin/bash
# A pipeline runs rollback after each failed deploy. That must not replace the good version by an older one.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for v in v1 v2 unbuilt crashing; do
	app $v <<X
[app:shop]
prepare=test $v != unbuilt
[program:web]
command=sh -c "test $v != crashing && exec ./bin/web"
startretries=0
X
done
bare
for v in v1 v2; do must 0 ship 1 $v --soak 0; done
for v in unbuilt crashing; do
	must 1 ship 1 $v
	must 1 sv 1 rollback shop
	grep -q 'rollback shop 1' <<<"$said" || wrong "the refusal does not name the command: $said"
	await "v2 does not run after the deploy of $v" runs web 1 v2
done
must 0 sv 1 rollback shop 1 --soak 0
await "the rollback with a number does not bring v1" runs web 1 v1
right "a rollback after a failed deploy needs a number"
