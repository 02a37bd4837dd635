#!/bin/bash
# The rules of a set start a database and a migration, whose sections do not mention autostart. Each must run once, also
# after an idle node has restarted. A program of the set without rules, and one with autostart=true, start with the daemon.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=48710 nodes=2
for n in 1 2; do fleet_node $n </dev/null; done
mkdir "$d/set"
cat >"$d/set/rules.xml" <<'X'
<root><application name="shop"><start_sequence>1</start_sequence><programs>
<program name="db"><identifiers>n1</identifiers><start_sequence>1</start_sequence></program>
<program name="migrate"><identifiers>n1</identifiers><start_sequence>2</start_sequence><wait_exit>true</wait_exit></program>
</programs></application></root>
X
cat >"$d/set/a.conf" <<X
[group:shop]
programs=db,migrate
[program:db]
command=sh -c 'echo db >>$d/log; exec sleep 1000'
[program:migrate]
command=sh -c 'echo migrate >>$d/log'
startsecs=0
autorestart=false
[program:plain]
command=sleep 1000
X
runs_on_n2() { at 2 status "$1" | grep -q RUNNING; }
restart_n2() {
	kill "$node2" && wait "$node2"
	start 2
	soon runs_on_n2 plain || wrong "the program without rules does not start with the daemon"
}
cluster
ends_with 0 'set 1 is in use' at 1 apply --yes --soak 0 "$d/set"
[[ $said != *autostart* ]] || wrong "apply mentions autostart: $said"
soon grep -q migrate "$d/log" || untried "the migration does not run"
ends_with 0 'shop:db +in use +manual' at 2 avail
restart_n2
soon settled || untried "n2 does not return"
log_is db,migrate

sed -i 's/^\[program:db\]/&\nautostart=true/' "$d/set/a.conf"
ends_with 0 'the cluster manages shop, .*add autostart=false.*set 2 is in use' at 1 apply --yes --soak 0 "$d/set"
log_is db,migrate
restart_n2
soon runs_on_n2 shop:db || wrong "autostart=true does not start the database with the daemon"
right "only autostart=true starts a second copy"
