#!/bin/bash
# Jobs succeed once, and then fail. The metric of their last success must keep its value on the other nodes when the node
# of the run is lost, and after a restart of all nodes. A job that runs on each node has a value only where it succeeded.
. "$(dirname "$0")/../lib.bash"
nodes=3
. "$(dirname "$0")/../apps.bash"
for n in 1 2 3; do
	member $n <<-X
		[program:single]
		command=sh -c "echo $n >$d/host; test ! -e $d/broken"
		schedule=@yearly
		replicas=1
		[program:plain]
		command=test ! -e $d/broken
		schedule=@yearly
	X
done
form
# success N JOB: prints the value of the metric, and fails if there is none.
success() { get "port+$1" /metrics | grep -oP "^supvisors_job_last_success_timestamp_seconds\{application=\"$2\",program=\"$2\"\} \K.*"; }
has() { [ "$(success "$1" "$2")" = "$3" ]; }
has_failed() { get port+1 /metrics | grep -q '^supvisors_job_failed.* 1$'; }

success 1 single && wrong "a job that has never run has a last success"
await "the job cannot be started" sv 1 start single
must 0 sv 1 start plain
await "the job with replicas=1 has no last success" success 1 single
await "the plain job has no last success" success 1 plain
single=$(success 1 single) plain=$(success 1 plain) host=$(<"$d/host")
success 2 plain && wrong "another node reports the success of a plain job"

touch "$d/broken"
sv 1 start single >/dev/null
sv 1 start plain >/dev/null
await "the run does not fail" has_failed
must 0 sv 1 stop single plain
for n in 1 2 3; do await "n$n lacks the success" has $n single "$single"; done

off "$host"
now "the loss of the job's node has changed the value" has "$(other "$host")" single "$single"
off 1 2 3
form
for n in 1 2 3; do await "n$n has lost the success in the restart" has $n single "$single"; done
now "the plain job has lost its success in the restart" has 1 plain "$plain"
right "the last success outlasts a failure, a pause, the loss of a node and a restart of all"
