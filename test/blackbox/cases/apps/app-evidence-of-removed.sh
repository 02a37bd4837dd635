#!/bin/bash
# Logs, crash reports and history are found by every name and through every node after a failed first deploy, and after
# a deploy that renames the program. A user who is limited to other programs sees none of them.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
printf '%s\n' '[app:shop]' '[program:web]' 'command=./bin/web fail_on=all' 'ready_check=log:^ready' nodes=n2 | app v1
printf '%s\n' '[app:shop]' '[program:site]' command=./bin/web 'ready_check=log:^ready' replicas=2 | app v2
bare
admin=$(sock 1 token create laptop --role read --login --insecure 2>/dev/null) || untried "no login"
limited=$(sock 1 token create site --role read --programs 'shop:s*' --login --insecure 2>/dev/null) || untried "no login"
with() { SUPVISORS_LOGIN=$1 timeout 75 "$SUPERVISORCTL" "${@:2}"; }
shows() { "${@:2}" 2>&1 | grep -q "$1"; }
finds_web() {
	for name in shop 'shop:*' shop:web shop:web_0; do
		for command in logs crash crashes; do
			await "$1: $command $name finds nothing" shows 'the probe fails here' sv 1 $command "$name"
			await "$1: $command $name finds nothing in a context" shows 'the probe fails here' with "$admin" $command "$name"
		done
		await "$1: history $name finds nothing" shows 'web_0 is STARTING' with "$admin" history "$name"
	done
	await "$1: history finds nothing through another node" shows 'web_0 is STARTING' sv 1 history shop:web
}

must 1 ship 1 v1
finds_web "after the failed deploy"
must 0 ship 1 v2
finds_web "after the next deploy"
line="ready site_1 $(pid_of site_1)"
must 0 sv 1 scale shop:site=1
await "the replica is not removed" runs site 1
await "the log of the removed replica is lost" shows "$line" sv 1 logs shop:site_1 shop:web
await "the limited user lacks the log of the removed replica" shows "$line" with "$limited" logs shop
for command in logs crash; do
	! shows 'the probe fails' with "$limited" $command shop || wrong "$command shows another program to a limited user"
	must 1 sv 1 $command shop:typo
	grep -q 'no such process' <<<"$said" || wrong "$command accepts a name that never existed: $said"
done
right "the evidence outlives the processes"
