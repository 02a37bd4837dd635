#!/bin/bash
# undeploy removes one app from all nodes, for good, and leaves its neighbour alone. A new app of that name gets nothing of the old one.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
for v in v1 v2; do app $v <<X
[app:shop]
[program:web]
command=./bin/web
replicas=3
X
done
app blog <<<$'[app:blog]\n[program:pages]\ncommand=./bin/web\nreplicas=3'
bare
must 0 ship 1 blog
must 0 eval 'printf tiger-7Qx | sock 1 secret set shop DB_PASSWORD'
must 0 ship 2 v1
must 0 sv 1 scale shop:web=4
must 0 sv 1 stop shop:web_0
now "the secret of shop is not there" all_have web DB_PASSWORD tiger-7Qx
! fact "$(pid_of pages_0)" DB_PASSWORD >/dev/null || wrong "blog has a secret of shop"
folders=$(for p in $(pid_of web); do
	fact "$p" cwd
	echo
done)
before=$(live)
blog=$(live pages)
must '1|2' sv 3 undeploy shop </dev/null
now "undeploy without --yes has stopped something" kept "$before"
must 0 sv 3 undeploy shop --yes
now "undeploy ended with 0, but web runs" runs web 0
now "undeploy has restarted the other app" kept "$blog"
for f in $folders; do await "the version ${f#"$d"/} is still there" test ! -e "$f"; done
await "a node still has the secret on its disk" eval "! grep -rqs tiger-7Qx $d/[123]"
now "apps still lists shop" told 1 '[a["name"] for a in apps] == ["blog"]'
mark
off 1 2 3
form
await "blog does not start after a power cut" runs pages 3
sleep 2
! seen begin web || wrong "shop is back after a power cut"
must 0 ship 1 v2
now "the new shop has the scale or the stop of the old one" runs web 3 v2
! fact "$(pid_of web_0)" DB_PASSWORD >/dev/null || wrong "the new shop has the secret of the old one"
once
right "undeploy removes processes, versions, secrets and wishes, and nothing else"
