#!/bin/bash
# An application with rules runs on n2, and crashes there. At n1, its bare name must select its processes, the evidence
# must come from both nodes, and n2 must cause only a short delay when it hangs.
. "$(dirname "$0")/../lib.bash"
port=29740 nodes=2
program() { echo "<program name=\"$1\"><identifiers>$2</identifiers><start_sequence>1</start_sequence></program>"; }
rules "<application name=\"shop\"><start_sequence>1</start_sequence><programs>$(program web n2)$(program db n1)</programs></application>"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<-X
		[program:web]
		command=sh -c 'echo web is up; exec sleep 1000'
		autostart=false
		startsecs=0
		[program:db]
		command=sleep 1000
		autostart=false
		startsecs=0
		[group:shop]
		programs=web,db
		[program:plain]
		command=sh -c 'echo plain on n$n; exec sleep 1000'
		startsecs=0
		[group:tools]
		programs=plain
	X
done
terminal() { on_terminal "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" "$@"; }
prints() { [[ $("${@:2}") =~ $1 ]]; }
expect() { soon prints "$@" || wrong "'${*:2}' lacks '$1': $("${@:2}")"; }
lacks() { ! prints "$@" || wrong "'${*:2}' has '$1': $("${@:2}")"; }
cluster
soon at 2 status shop:web || untried "web does not run on n2"
soon at 1 status shop:db || untried "db does not run on n1"

expect 'shop:db +RUNNING.*on n1.*shop:web +RUNNING.*on n2.*Other nodes run 1 more' terminal status
lacks STOPPED terminal status --nodes all
ends_with 0 'shop:db +RUNNING.*shop:web +RUNNING.*on n2' at 1 status shop
ends_with 3 'shop:web +STOPPED' at 1 status 'shop:*'
ends_with 4 'no such process' at 1 status tools
web=$(at 2 pid shop:web)
ends_with 0 "$web.*shop:web runs on n2" at 1 pid shop
expect '==> shop:web <==.web is up' at 1 tail shop
expect 'n2 shop:web \| web is up' at 1 logs shop
expect 'shop:web is RUNNING' at 1 why shop
expect 'shop: ok.*web +1/1 +healthy +on n2' terminal why shop
expect 'shop: ok' terminal apps
ends_with 0 'shop: ok.*web +n2 +RUNNING' at 1 apps shop
lacks shop at 1 apps
expect 'MANAGED' terminal nodes
expect 'plain on n2' terminal logs
lacks 'plain on n2' at 1 logs tools:plain

follow "$d/history" 'shop:web.*SIGKILL' at 1 history -f shop &
follower=$!
kill -9 "$web"
wait $follower || wrong "history -f misses the crash on n2: $(tail -n 1 "$d/history")"
expect SIGKILL at 1 crashes
expect 'SIGKILL.* on n2' at 1 crash shop
expect 'n2 shop:web.*SIGKILL' terminal history
lacks SIGKILL at 1 history

at 2 stop shop:web >/dev/null
ends_with 3 'shop:web +STOPPED.*on n2' at 1 status shop
expect 'all means the processes of one node, here n1' terminal stop all

kill -STOP "$node2"
began=$SECONDS
lacks 'left out' terminal status
ends_with 0 'n2 is left out' at 1 crashes
((SECONDS - began < 5)) || timed_out "the commands wait $((SECONDS - began)) s for a node that hangs"
follow "$d/logs" 'n1 tools:plain' at 1 logs -f shop tools:plain || wrong "logs -f waits for a node that hangs"
kill -CONT "$node2"
right "n1 shows the application and its crash on n2"
