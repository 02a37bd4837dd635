#!/bin/bash
# On a terminal, apps, why, doctor, status and nodes fit 80 columns, and the suggested commands lead to the cause.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/web replicas=2 'ready_check=log:^ready' \
	'[program:report]' command=./bin/report replicas=all startsecs=0 'schedule=0 3 29 2 *' | app v1
script v1/bin/report 'echo "ValueError: order 4812 has no address"; exit 3'
# shows PATTERN ARGS...: the output on a terminal matches the pattern. It must always fit.
shows() {
	screen=$(on_terminal "$SUPERVISORCTL" -s "unix://$d/1/s.sock" "${@:2}")
	[ "$(wc -L <<<"$screen")" -le 80 ] || wrong "$2 does not fit 80 columns: $screen"
	[[ $screen =~ $1 ]]
}
lists() { sv 1 nodes | grep -qE "$1"; }
bare
await "an empty cluster suggests nothing" shows 'supervisorctl init' apps
must 0 ship 1 v1
await "apps lacks the summary" shows '^shop  v1.*deployed .*: ok.*web +2/2 +healthy +on n1 and n2, [0-9]+ MB.*report +job +scheduled' apps
await "status does not show the job as scheduled" shows 'shop:report +scheduled +next run' status shop
await "why does not show the job as scheduled" shows 'next run is scheduled' why shop:report
await "nodes lacks the figures of n2" shows 'n2 +RUNNING +0\.[^ ]+ +[0-9] +[0-9.]+ .B +[0-9.]+ .B' nodes
await "nodes names no Master" lists Master
must '0|7' sv 1 start shop:report
await "apps lacks the cause" shows 'report +job +failed.*report: ValueError: order 4812.*Next: supervisorctl (why shop:report)$' apps
read -ra next <<<"${BASH_REMATCH[1]}"
await "why lacks the cause" shows 'ValueError: order 4812.*Last change.*Next: supervisorctl (crash .*)$' "${next[@]}"
read -ra next <<<"${BASH_REMATCH[1]}"
must 0 sv 1 "${next[@]}"
await "doctor lacks the cause" shows 'ValueError: order 4812' doctor
off 2
await "nodes does not list the lost node" lists '^n2 +STOPPED +\? +\? +\? +\? .*lost'
right "the views fit a terminal and lead to the cause"
