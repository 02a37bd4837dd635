#!/bin/bash
# A user scales, stops and pauses programs of a set through one node. The plan on the other node must list each override and
# still exit with 0, because apply would change nothing. The commands in the plan must end the overrides.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=44400 nodes=2 login=$'username=ops\npassword=case-password' as='-u ops -p case-password'
for n in 1 2; do fleet_node $n cluster_secret=a-long-secret-that-only-this-case-uses </dev/null; done
mkdir "$d/set"
program() { printf '[program:%s]\ncommand=sleep 1000\nstartsecs=0\n' "$1" && printf '%s\n' "${@:2}"; }
{
	program worker replicas=3
	program beat replicas=1
	program web replicas=2
	program agent replicas=all
	program report replicas=1 schedule=@yearly
	program plain
	program sweep 'nodes=*' schedule=@yearly
	program ruled
	program reserve replicas=1 autostart=false
	program manual autostart=false
} >"$d/set/a.conf"
lone_rule ruled >"$d/set/rules.xml"
cluster
ends_with 0 '' at 1 apply --yes --soak 0 "$d/set"
ends_with 0 '' at 1 scale worker=1
ends_with 0 '' at 1 start reserve manual
ends_with 0 '' at 1 stop beat web:web_1 report plain sweep ruled reserve manual
ends_with 0 '' at 1 stop agent --nodes n2

lists() { [ "$(at 2 apply --plan "$d/set" | sed -n 's/^override: \(.*\);.*/\1/p' | sort | paste -sd/)" = "$1" ]; }
expected='agent is stopped on n2/beat is stopped/plain is stopped on n1/report is paused/ruled is stopped/'
expected+='sweep is paused on n1/web:web_1 is stopped/worker is scaled to 1, and the files say 3'
soon lists "$expected" || wrong "the plan says: $(at 2 apply --plan "$d/set" | cut -d';' -f1 | xargs)"
ends_with 0 '"overrides".*beat is stopped' at 2 apply --plan -o json "$d/set"

ends_with 0 '' at 2 apply --plan "$d/set"
mapfile -t commands < <(sed -n 's/^override: .*: supervisorctl //p' <<<"$said")
for command in "${commands[@]}"; do
	# shellcheck disable=SC2086 # The command has several words.
	ends_with 0 '' at 2 $command
done
soon lists '' || wrong "the plan lists an override that has ended: $(at 2 apply --plan "$d/set" | xargs)"
right "the plan listed the overrides while they lasted"
