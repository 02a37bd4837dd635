#!/bin/bash
# A restart and a drain of one replica use a spare. If it cannot start, they end with 1 and leave the replica alone, unless they are forced.
# needs: root curl openssl jq ss
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
site v1 <<-X
	[app:shop]
	[program:web]
	command=sh -c '! cat $d/flags/broken-%(process_num)d 2>/dev/null && exec ./bin/web'
	domain=http://$shop
	startretries=0
X
alone() { now "after $1, web_0 is not alone on $2" test "$(field 1,2 web)" = "web_0 $2"; }
gates
form
launch v1

mark
hold 1 order
behind sv 2 restart shop
await "apps does not mark the spare, or counts it" told 2 'web["desired"] == 1 and web["replicas"][1]["spare"]'
release order ' 200'
joined 0
alone restart n1
[ "$(most_down web)" = 0 ] || wrong "during the restart, no process was ready"

touch "$d/flags/broken-1"
old=$(pid_of web)
must 1 sv 2 restart shop
[[ $said == *'spare web_1'* && $said != *max_per_node* ]] || wrong "the restart names no spare, or guesses a cure: $said"
echo 'bind: Address already in use' >"$d/flags/broken-1"
must 1 sv 2 restart shop
[[ $said == *'spare web_1'*max_per_node=1* ]] || wrong "the restart names no spare and no cure: $said"
must 1 sv 2 drain n1
[[ $said == *'spare web_1'*--force* ]] || wrong "the drain names no spare and no remedy: $said"
now "the replica has not kept its pid" test "$(pid_of web)" = "$old"
now "the failed spare is left behind" told 2 'len(web["replicas"]) == 1'

must 0 sv 2 drain --force n1
alone "a forced drain" n2
old=$(pid_of web)
must 0 sv 2 restart --force shop
now "the forced restart has not ended the process" dead "$old"

rm "$d/flags/broken-1"
must 0 sv 1 undrain n1
mark
must 0 sv 1 drain n2
alone drain n1
[ "$(most_down web)" = 0 ] || wrong "during the drain, no process was ready"
right "restarts and drains wait for their spare"
