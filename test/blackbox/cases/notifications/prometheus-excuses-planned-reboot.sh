#!/bin/bash
# A host with pinned programs reboots, with and without a drain. The shipped Prometheus rules must be quiet for ten minutes,
# and fire if the host stays away. If the host is killed instead, they must not wait.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../prometheus.bash"
port=41220 nodes=3
# application NAME STRATEGY: prints the rules of an application whose db can run only on n3.
application() {
	echo "<application name='$1'><start_sequence>1</start_sequence><programs>
		<program name='$1-db'><identifiers>n3</identifiers><start_sequence>1</start_sequence><required>true</required>
		<running_failure_strategy>$2</running_failure_strategy></program>
		<program name='$1-web'><identifiers>n1</identifiers><start_sequence>2</start_sequence></program>
		</programs></application>"
}
rules "$(application shop RESTART_PROCESS)$(application blog CONTINUE)"
for n in 1 2 3; do
	for app in shop blog; do
		printf '[program:%s]\ncommand=sleep 999\nautostart=false\nstartsecs=0\n' $app-db $app-web
		printf '[group:%s]\nprograms=%s\n' $app $app-db,$app-web
	done | node $n "rules_files=$d/rules.xml"
done
# fires MINUTES PATTERN: succeeds if the alerts match that fire when the present state has lasted so long.
fires() {
	local n
	for n in 1 2 3; do scrape "$n" --noproxy '*' "http://127.0.0.1:$((port + n))/metrics"; done
	alerts=$(firing "$1")
	[[ $alerts =~ ^($2)$ ]]
}
all_run() { [ "$(at 1 sstatus | grep -c RUNNING)" = 4 ]; }
await_recovery() {
	soon settled || untried "the cluster is not complete"
	soon all_run || untried "the programs do not run: $(at 1 sstatus)"
	soon fires 30 '' || wrong "these alerts fire in a healthy cluster: $alerts"
}
outage='ApplicationFailure NodeDown NodeLost Problem'
# power_off WHAT: ends n3 as an init system does, and checks the alerts.
power_off() {
	kill "$node3"
	wait "$node3"
	soon fires 15 "$outage" || wrong "15 minutes after $1, these alerts fire: $alerts"
	soon fires 8 '' || wrong "8 minutes after $1, these alerts fire: $alerts"
}

cluster
await_recovery
power_off "a shutdown"
start 3
await_recovery

at 1 drain n3 >/dev/null
soon fires 8 '' || wrong "8 minutes after a drain, these alerts fire: $alerts"
power_off "a drain and a shutdown"
start 3
soon settled || untried "n3 does not return"
soon fires 8 '' || wrong "8 minutes after the return of the drained node, these alerts fire: $alerts"
ends_with 0 '' at 1 undrain n3
await_recovery

kill -9 "$node3" "$(at 3 pid shop:shop-db)" "$(at 3 pid blog:blog-db)"
wait "$node3" 2>/dev/null
soon fires 2 "$outage" || wrong "2 minutes after a kill, only these alerts fire: $alerts"
right "planned work is quiet for ten minutes, and a killed host is not"
