#!/bin/bash
# One of two hosts is down when a job with replicas=1 is due. The run should be called delayed, without advice to start the
# job, and should take place once when the host is back.
# weight: 4
. "$(dirname "$0")/../lib.bash"
port=42010 nodes=2
due=$(($(date +%s) + 12))
for n in 1 2; do
	node $n <<-X
		[program:invoices]
		command=sh -c "echo run >>$d/runs"
		replicas=1
		schedule=$(date -d @$due '+%-S %-M') * * * *
	X
done
: >"$d/runs"
cluster
is_scheduled() { at 1 status | grep -i 'invoices.*next' >/dev/null; }
soon 12 is_scheduled || untried "the job has no schedule: $(at 1 status)"
kill "$node2"
wait "$node2"
(($(date +%s) < due)) || untried "the cluster has formed too late"
is_delayed() { at 1 "$@" | grep 'run.* is delayed' >/dev/null; }
soon is_delayed doctor || wrong "doctor says: $(at 1 doctor | grep invoices)"
for command in doctor apps 'why invoices' 'history invoices'; do
	# shellcheck disable=SC2086 # The command has arguments.
	is_delayed $command || wrong "$command does not call the run delayed"
	# shellcheck disable=SC2086
	at 1 $command | grep -E 'start invoices|was missed' && wrong "$command calls the run missed, or advises a start"
done
start 2
soon test -s "$d/runs" || wrong "the delayed run does not start"
is_over() { ! at 1 doctor | grep '(missed)'; }
soon is_over || wrong "the problem stays"
[ "$(wc -l <"$d/runs")" = 1 ] || wrong "the job has run $(wc -l <"$d/runs") times"
right "the run is called delayed, and takes place once"
