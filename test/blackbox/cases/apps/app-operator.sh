#!/bin/bash
# An admin deploys once, and a pipeline's token does the rest. It gets no more than the admin's version had. Other tokens get nothing.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
version() { app "$1" <<X
[app:shop]
$2
[program:web]
command=./bin/web say=$1
replicas=2
$3
X
}
version v1
version v2
version a "path=$d/flags/elsewhere"
version b '' "sockets=tcp://127.0.0.1:$((port + 10))"
version c '' $'[notify:mine]\ncommand=touch '"$d/flags/notified"
bare
ci=$(sv 1 token create ci --role operate --programs 'shop:*')
blog=$(sv 1 token create blog --role operate --programs 'blog:*')
guest=$(sv 1 token create guest --role read)
# shellcheck disable=SC2086 # The variable holds several words.
put() { printf hush | sock "$1" $as secret set shop TOKEN; }
await "the case could not be tried: the token does not reach n2" by "$guest" sv 2 pid
must 1 by "$ci" ship 1 v1
! seen begin || wrong "an operator has deployed the first version"
must 0 ship 1 v1
must 0 by "$ci" ship 2 v2
now "the operator's version does not run" runs web 2 v2
must 0 by "$ci" sv 2 scale shop:web=3
must 0 by "$ci" put 2
must 0 by "$ci" sv 2 run shop -- true </dev/null
before=$(live)
mark
for pair in a:path b:sockets c:notify; do
	must 1 by "$ci" ship 2 "${pair%:*}"
	grep -qw "${pair#*:}" <<<"$said" || wrong "the refusal does not name ${pair#*:}: $(tail -n 1 <<<"$said")"
done
for token in "$blog" "$guest"; do
	for command in "deploy $d/v1 --soak 1" 'rollback shop' 'scale shop:web=1' "run shop -- touch $d/flags/ran" 'secret rm shop TOKEN' 'undeploy shop --yes'; do
		# shellcheck disable=SC2086 # The variable holds several words.
		! by "$token" sv 2 $command >/dev/null 2>&1 </dev/null || wrong "a token without the right may $command"
	done
done
! seen begin && [ ! -e "$d/flags/ran" ] && [ ! -e "$d/flags/elsewhere" ] || wrong "something that was refused has had an effect"
now "a refusal has stopped replicas" kept "$before"
must 0 by "$ci" sv 2 rollback shop
now "the operator's rollback does not bring v1" runs web 3 v1
for name in shop shop:web; do
	named=$(sv 1 token create "for-${name#*:}" --role operate --programs "$name")
	must 0 by "$named" sv 1 status shop:web_2
	grep -q RUNNING <<<"$said" || wrong "--programs $name does not cover a replica: $said"
done
must 0 sv 1 token create typo --programs shop:wbe
grep -q 'matches no process' <<<"$said" || wrong "a pattern that matches nothing is not reported"
right "the token deploys, scales, runs and rolls back its own app, within the admin's limits"
