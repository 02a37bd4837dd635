#!/bin/bash
# Two hosts get the site's rules before they have a port, so their daemons cannot start. "cluster init --restart" and
# "join --restart" should add what is missing, and finish their work when the user repeats them with the daemon running.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29700
rules '<application name="web"/>'
for n in 1 2; do
	host $n
	own $n "[rpcinterface:supvisors]" "rules_files=$d/rules.xml"
done
enrol 1 cluster init --name n1
[[ $said = *"Start the daemon"* ]] || wrong "cluster init does not ask for a start: $(last "$said" 2)"
boot 1
enrol 1 cluster init --name n1
svj=$(string svj "$said")
[ -n "$svj" ] || wrong "the repeated cluster init prints no token: $(last "$said" 2)"
enrol 2 join "$svj" --name n2
[[ $said = *"Start the daemon"* ]] || wrong "join does not ask for a start: $(last "$said" 2)"
boot 2
enrol 2 join "$svj" --name n2
soon sees 1 2 || wrong "n2 is not in the cluster"
[ "$(cat "$d"/[12]/starts | wc -l)" = 2 ] || wrong "a repeated command has restarted programs"
right "both hosts are nodes"
