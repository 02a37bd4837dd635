#!/bin/bash
# A set adds plain programs while a node is drained, and the node is then upgraded in place. After undrain they must run
# there too, except for one that a user has stopped, one that depends on it, and one without autostart.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=46310 nodes=2
for n in 1 2; do fleet_node $n </dev/null; done
mkdir "$d/set"
{
	printf '[program:%s]\ncommand=sleep 1000\n%s\n' agent '' unwanted nodes=n2 needy $'nodes=n2\ndepends_on=unwanted' \
		manual autostart=false
	printf '[program:tick]\ncommand=touch %%(ENV_CASE_FOLDER)s/ticked\nschedule=* * * * * *\nnodes=n2\n'
} >"$d/set/a.conf"
has_state() { at 2 status "$1" | grep -qw "$2"; }
cluster
ends_with 0 '' at 1 drain n2
ends_with 0 'agent is not started, because the node is drained' at 1 apply --yes --soak 0 "$d/set"
at 2 stop unwanted >/dev/null
ends_with 0 '' at 2 upgrade
soon settled || untried "n2 does not return"
has_state agent STOPPED || untried "the drained node has started the agent"
ends_with 0 '' at 1 undrain n2
soon has_state agent RUNNING || wrong "after undrain: $(at 2 status agent)"
for name in unwanted needy manual; do
	has_state $name STOPPED || wrong "undrain has started $name"
done
rm -f "$d/ticked"
soon test -e "$d/ticked" || wrong "the added job does not run"
right "undrain starts the added program, and no other"
