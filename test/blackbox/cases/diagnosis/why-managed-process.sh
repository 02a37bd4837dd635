#!/bin/bash
# Programs with rules have autostart=false, so "why" must not blame that option. It should name the node that the cluster
# waits for, the sequence, the rule, or the node that runs the program. A terminal also learns what other nodes have.
. "$(dirname "$0")/../lib.bash"
port=28830 nodes=2
first='<start_sequence>1</start_sequence>'
rules "<application name='shop'>$first<programs>
<program name='step'>$first<wait_exit>true</wait_exit></program>
<program name='web'><start_sequence>2</start_sequence><identifiers>n2</identifiers></program></programs></application>
<application name='mail'><programs><program name='mail'>$first</program></programs></application>"
programs() {
	printf '[group:shop]\nprograms=step,web,tool\n'
	printf '[program:step]\ncommand=cat %s\nautostart=false\nautorestart=false\nstartsecs=0\n' "$d/gate"
	printf '[program:%s]\ncommand=sleep 1000\nautostart=false\nstartsecs=0\n' web tool mail "$@"
}
terminal() { on_terminal "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" "$@"; }
prints() { [[ $("${@:2}") =~ $1 ]]; }
expect() { soon prints "$@" || wrong "'${*:2}' lacks '$1': $("${@:2}")"; }
mkfifo "$d/gate"
programs | node 1 "rules_files=$d/rules.xml"
programs remote | node 2 "rules_files=$d/rules.xml"

start 1
expect 'STOPPED: the cluster is in the state SYNCHRONIZATION, and waits for n2' at 1 why shop:web
expect 'waiting for n2' terminal start_application CONFIG shop
expect 'waiting for n2' terminal status
expect 'supervisorctl why shop:web' terminal start shop:web
start 2
expect 'STOPPED: the start sequence waits for shop:step to exit' at 1 why shop:web
expect 'waits for its exit.*remove wait_exit' at 1 why shop:step
echo >"$d/gate"
expect 'it is RUNNING on n2' at 1 why shop:web
expect 'the cluster runs it on n2' at 1 why shop:web --nodes n1
expect 'the program no start_sequence' at 1 why shop:tool
expect 'the application mail no start_sequence' at 1 why mail
expect 'no rule matches the application remote' at 1 why remote
expect 'shop:web +RUNNING +pid [^(]*\(on n2\)' terminal status
expect 'use --nodes n2' terminal start remote
! prints n2 at 1 status || wrong "a script gets advice from status"
echo 'priority=5' >>"$d/2/s.conf"
expect 'on n2: .*changes priority of remote; run supervisorctl update remote --nodes n2' at 1 why remote
right "why gives the cluster's reasons"
