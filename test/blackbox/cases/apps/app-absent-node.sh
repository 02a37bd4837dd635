#!/bin/bash
# A node misses a deploy, and later an undeploy. It is named, and catches up with the secrets of the app.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
for v in v1 v2; do
	app $v <<X
[app:shop]
prepare=./bin/install
[program:web]
command=./bin/web each
replicas=all
X
	script "$d/$v/bin/install" "echo \$TOKEN >token"
done
bare
must 0 ship 1 v1
off 3
must 0 sock 1 secret set shop TOKEN <<<tiger
must 0 ship 1 v2
grep -q 'n3.*left out' <<<"$said" || wrong "deploy does not name the absent node: $said"
mark
boot 3
await "n3 does not catch up" on web "n1 n2 n3"
now "n3 runs the old version" all_have web SUPERVISOR_RELEASE 2
[ "$(cat "$d"/3/*.apps/shop/current/token)" = tiger ] || wrong "prepare has run without the secret"
off 3
must 0 sv 2 undeploy shop --yes
now "undeploy ended with 0, but web runs" named web ''
mark
boot 3
await "n3 keeps its versions" eval "[ -z \"\$(ls $d/3/*.apps/shop/releases)\" ]"
! seen begin || wrong "n3 has started the removed app"
right "an absent node is left out, and catches up"
