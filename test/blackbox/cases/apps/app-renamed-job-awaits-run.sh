#!/bin/bash
# A deploy renames a job with replicas=1 while it runs. The deploy must not wait for the run, but the new name must.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
for name in billing invoices; do
	app $name <<-X
		[app:shop]
		[program:$name]
		command=sh -c 'echo begin $name >>$d/flags/run; until test -e $d/flags/end; do sleep 0.1; done; echo end $name >>$d/flags/run'
		schedule=* * * * * *
		replicas=1
	X
done
must 0 ship 1 billing
await "the job does not begin" grep -qs begin "$d/flags/run"
must 0 ship 1 invoices
sleep 4
touch "$d/flags/end"
await "the job does not run under its new name" grep -q invoices "$d/flags/run"
runs=$(head -n 3 "$d/flags/run" | paste -sd,)
[ "$runs" = 'begin billing,end billing,begin invoices' ] || wrong "the two names have overlapped: $runs"
right "the new name has waited for the run of the old one"
