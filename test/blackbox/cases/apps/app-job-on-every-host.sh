#!/bin/bash
# Ansible with state=started starts each process of a group that the status of a host does not show as running. So only one host
# may list the cluster's job, before and after a run. An idle job does not make status fail, but a stopped one does.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
app v1 <<<$'[app:shop]\n[program:web]\ncommand=./bin/web\nreplicas=3\n[program:invoices]\ncommand=./bin/web job\nschedule=0 3 29 2 *'
bare
must 0 ship 1 v1
# listed_once STATE: status succeeds on all hosts, and together they have one line for the job.
listed_once() {
	lines=$(sock 1 status && sock 2 status && sock 3 status) && [ "$(awk '/invoices/ {print $2}' <<<"$lines")" = "$1" ]
}
soon listed_once STOPPED || wrong "status fails, or does not list the idle job once: $lines"
must 0 sock 3 start shop:invoices
soon listed_once EXITED || wrong "status fails, or does not list the job once after its run: $lines"
soon sock 2 status shop >/dev/null || wrong "the status of the app fails"
must 0 sock 2 stop shop:invoices
must 3 sock 2 status shop
right "one host lists the job"
