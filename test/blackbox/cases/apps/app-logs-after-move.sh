#!/bin/bash
# A replica moves. What it printed on its former node must still be found by logs, which names that node while it is
# down. "logs -f" follows the replica back to the node after its return.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web 'ready_check=log:^ready' | app v1
bare
must 0 ship 1 v1
line="ready web_0 $(pid_of web)" from=$(node_of web)
to=$(other "$from")
must 0 sv 1 drain "n$from"
must 0 sv 1 undrain "n$from"
found() { sv "$to" logs --since 1h "$@" | grep -q "$line\$"; }
await "logs --nodes all lacks the line from n$from" found --nodes all shop:web
for name in shop 'shop:*' shop:web shop:web_0; do
	await "logs $name lacks the line from n$from" found "$name"
done

must 0 sv "$from" shutdown
await "n$from does not end" dead "$(daemon "$from")"
for command in logs crash crashes; do
	must '0|1' sv "$to" $command shop
	grep -q "n$from is left out" <<<"$said" || wrong "$command does not name n$from: $said"
done
"$SUPERVISORCTL" -s "unix://$d/$to/s.sock" logs -f shop:web >followed 2>&1 &
follower=$!
followed() { grep -q "^n$1 .*ready web_0 $(pid_of web)\$" followed; }
await "logs -f does not begin" followed "$to"
boot "$from"
complete
await "the line is lost in the restart of n$from" found shop:web
must 0 sv "$to" drain "n$to"
await "logs -f does not follow the replica to the node that has returned" followed "$from"
kill "$follower"
right "logs has the lines from n$from"
