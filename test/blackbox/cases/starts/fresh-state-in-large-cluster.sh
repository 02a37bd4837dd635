#!/bin/bash
# A cluster has 500 processes in applications of ten. A client starts and stops one process, and reads its state after each
# call. It must nearly always read what it has just done. With CONTROL=1, the cluster has 100 processes.
# heavy
. "$(dirname "$0")/../lib.bash"
port=43450 nodes=3
count=50
[ -z "$CONTROL" ] || count=10
rules "$(printf '<application name="a%s"><programs><program pattern="p"><identifiers>n1</identifiers></program></programs></application>' $(seq $count))"
for n in 1 2 3; do
	for number in $(seq $count); do
		printf '%s\n' "[program:a$number]" 'command=sleep 1000' numprocs=10 'process_name=p%(process_num)d' \
			autostart=false startsecs=0 stdout_logfile=NONE stderr_logfile=NONE
	done | node $n "rules_files=$d/rules.xml"
done
cluster
stale=$(
	python3 - $((port + 1)) <<'X'
import sys, xmlrpc.client
server = xmlrpc.client.ServerProxy(f'http://127.0.0.1:{sys.argv[1]}/RPC2')
calls = [
    (lambda: server.supvisors.start_process('CONFIG', 'a1:p0', '', True), 'RUNNING'),
    (lambda: server.supvisors.stop_process('a1:p0', True), 'STOPPED'),
    (lambda: server.supervisor.startProcess('a1:p0', True), 'RUNNING'),
    (lambda: server.supervisor.stopProcess('a1:p0', True), 'STOPPED'),
]
stale = 0
for call, wanted in calls * 100:
    try:
        call()
    except xmlrpc.client.Fault:
        stale += 1
    stale += server.supvisors.get_process_info('a1:p0')[0]['statename'] != wanted
print(stale)
X
) || wrong "the client has failed"
[ "$stale" -le 30 ] || wrong "$stale of 400 reads have shown the state before the call that had just returned"
right "$stale of 400 reads have shown an earlier state"
