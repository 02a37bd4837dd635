#!/bin/bash
# [user:alice] has nodes=n1. docs/reference/security.md: the section applies only there. So alice must not stop a program of n2
# through n1.
# CONTROL=1 uses a wrong password.
. "$(dirname "$0")/../lib.bash"
port=33210 nodes=2 login=$'username=ops\npassword=secret' as='-u ops -p secret'
for i in 1 2; do
	node $i <<'X'
[user:alice]
password=alicespassword
role=operate
nodes=n1
[program:db]
command=sh -c 'echo private-line; exec sleep 1000'
startsecs=0
X
done
cluster
runs() { at 2 status db | grep -q RUNNING; }
soon runs || untried "db does not run"
as="-u alice -p alicespassword$CONTROL" at 1 stop --nodes n2 db >/dev/null
runs || wrong "alice, who has no login on n2, has stopped db there"
right "db runs on"
