#!/bin/bash
# With a context, commands find their processes on any node, and go on when the node that serves the laptop is lost.
# needs: root unshare ip jq
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34910
echo '<root><application name="shop"><programs><program name="web"><identifiers>n3</identifiers></program></programs></application></root>' >"$d/rules.xml"
for n in 1 2 3; do
	host $n
	printf '%s\n' "[supervisord]" "audit=true" >"$d/$n/conf.d/audit.conf"
	own $n "[rpcinterface:supvisors]" "rules_files=$d/rules.xml" "[group:shop]" "programs=web" \
		"[program:web]" "command=cat" "autostart=false" "startsecs=0" "[program:twin]" "command=cat" "startsecs=0"
done
first
more 2 3
soon eval 'on 1 sstate | grep -q OPERATION' || untried "the cluster does not operate"
invite 1 ann admin
log_in "$svc" --name prod
# says STATUS PATTERN ARGS...: the laptop's command ends with this status, and prints a matching line.
says() {
	local status
	said=$(me "${@:3}")
	status=$?
	[ $status = "$1" ] && grep -qE -e "$2" <<<"$said" || wrong "${*:3} ends with $status: $(last "$said" 3)"
}
says 0 'shop:web: started' start 'shop:*'
says 0 'RUNNING.*on n3' status shop:web
[ "$(wc -l <<<"$said")" = 1 ] || wrong "a managed process has several rows: $said"
says 0 'already started' start shop:web
says 0 'shop:web: started' restart shop:web
says 0 "^$(on 3 pid shop:web)$" pid shop:web
says 0 'Exiting foreground' fg shop:web <<<typed
soon eval 'on 3 tail shop:web | grep -q typed' || wrong "fg has not passed its input on"
says 0 typed tail shop:web
says 0 'shop:web: stopped' stop shop:web
says 2 --nodes stop p2 twin
says 2 --nodes stop all
runs 1 2 3 || wrong "a refused command has stopped a program"
says 0 'acting on context prod' restart p2
says 0 'p3: signalled' signal CONT 'p*'
says 0 'n3 p3 . hello' logs p3
says 0 'p3' history p3
says 0 'p3: cleared' clear p3
says 1 'no such process' stop nosuch
says 0 'n2 .*p2' avail
says 0 . audit verify --nodes n3
says 0 'saved' backup b.tgz --nodes n2
tar xzOf b.tgz | grep -qaF "$(sed -n 2p "$d/2/d.state/node.key")" || wrong "the backup is not that of n2"

me logs -f >"$d/follow" &
soon grep -q hello "$d/follow" || timed_out "logs -f prints: $(tail -n 1 "$d/follow")"
power_off 1
on 3 fg twin <<<afterwards >/dev/null
soon grep -q afterwards "$d/follow" || timed_out "logs -f does not continue: $(tail -n 2 "$d/follow")"
says 4 'n1 is left out' status
shows "$said" 2 3 || wrong "status does not show the other nodes: $said"
says 4 'p3: stopped' stop 'p*'
says 0 'p3: started' start 'p*' --nodes n2,n3
says 0 'p3 is RUNNING' why 'p*'
grep -q 'p2 is RUNNING' <<<"$said" || wrong "why matches a pattern on one node only: $said"
says 0 'p3: stopped' stop p3
revoked=$(me revoke n1)
says 0 RUNNING status p2
# The client that follows the logs saves the context too, and may do so before it has the new list of nodes.
has_forgotten_n1() { me status p2 && [ "$(me context -o json | jq -c '.[0].nodes')" = '["n2","n3"]' ]; }
soon has_forgotten_n1 || wrong "the context keeps a revoked node: $(me context), after: $revoked"
right "commands reach their processes on any node, also after the first node is lost"
