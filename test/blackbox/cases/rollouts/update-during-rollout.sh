#!/bin/bash
# A script updates another program during a deploy, a rollback and an undeploy, and during the roll-outs of a set and a
# release. Each update should succeed, and should neither name nor touch the groups of the roll-out.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
# While the flag "hold" exists, a process that gets its stop signal stays, and so holds its roll-out open.
script "$d/slow" "trap 'touch $d/flags/held; while [ -e $d/flags/hold ]; do sleep 0.1; done; exit' TERM
echo ready
while :; do sleep 1 & wait; done"
program() { printf '%s\n' "[program:$1]" "command=$d/slow $2" ready_check=log:ready stopwaitsecs=200 "$3"; }
for v in v1 v2; do
	{ echo '[app:shop]' && program web $v replicas=3; } | app $v
	mkdir set-$v site-$v
	program worker $v >set-$v/worker.conf
	program site $v >site-$v/site.conf
done
mkdir srv
chown "$me" srv
members <<X
[release:site]
path=$d/srv
[include]
files=$d/other*.conf $d/srv/current/*.conf
X
form

round=0
# during GROUP COMMAND...: adds a program while the command waits for the stop of a process of the group.
during() {
	local other=other$((++round)) client
	rm -f flags/held
	touch flags/hold
	"${@:2}" >said 2>&1 &
	client=$!
	soon test -e flags/held || untried "${*:2} stops nothing: $(tail -n 1 said)"
	printf '%s\n' "[program:$other]" 'command=sleep 1000' startsecs=0 >$other.conf
	ends_with 0 "^$other: available$" sv 1 reread
	ends_with 0 "^$other: added process group$" sv 1 update
	ends_with 1 'still running' sv 1 remove "$1"
	! sv 1 doctor 2>&1 | grep "update $1" || wrong "doctor advises an update during ${*:2}"
	rm flags/hold
	wait $client || wrong "${*:2} fails: $(tail -n 1 said)"
}
serves() { now "the app does not run version $1" told 1 "[(r['state'], r['version']) for r in web['replicas']] == [('RUNNING', $1)] * 3"; }

must 0 ship 1 v1
during shop ship 1 v2
serves 2
during shop sv 1 rollback shop
serves 1
during shop sv 1 undeploy shop --yes

must 0 sv 1 apply set-v1 --yes --soak 0
during worker sv 1 apply set-v2 --yes --soak 0
must 0 sv 1 status worker

mkdir srv/former
cp site-v1/site.conf srv/former
ln -s former srv/current
ends_with 0 '^site: added process group$' sv 1 update
await "site does not start" eval 'sv 1 status site | grep RUNNING'
during site sv 1 deploy site site-v2 --soak 0
ends_with 0 '^site: changed$' sv 1 reread
right "five roll-outs succeed, and the updates meanwhile concern only the other programs"
