#!/bin/bash
# Programs are in the file of only one of two nodes. doctor should name the replicas that would end with that host, and
# the programs that run nowhere. It should accept pinned replicas, and its advice should work.
. "$(dirname "$0")/../lib.bash"
port=33610 nodes=2
program() { printf '%s\n' "[program:$1]" 'command=sleep 1000' "${@:2}"; }
shared() {
	program mailer replicas=2
	program pair replicas=1 nodes=n1,n2
	program remote nodes=n2
}
{
	shared
	program pinned replicas=2 nodes=n1
	program astray nodes=n9
} | node 1
node 2 </dev/null
cluster
names() { [ "$(at "$1" doctor | grep -E '\((replicas|placement)\)' | grep -E 'no failover|runs nowhere' |
	grep -owE 'mailer|pair|remote|pinned|astray' | sort -u | xargs)" = "$2" ]; }
for n in 1 2; do
	soon names $n 'astray mailer pair remote' || wrong "doctor on n$n says: $(at $n doctor)"
done
shared | node 2
at 2 update
soon names 1 astray || wrong "after the copy, doctor says: $(at 1 doctor)"
kill -9 "$node2"
# Until n1 counts n2 as lost, doctor only warns that n2 has not answered.
is_lost() { at 1 doctor | grep -q '^error (lost)'; }
soon is_lost || timed_out "n2 is not lost"
names 1 '' || wrong "doctor blames the files of a lost node: $(at 1 doctor)"
right "doctor names the programs that the other node lacks, until it has them"
