#!/bin/bash
# A worker ends by itself with status 0, and is restarted. doctor should not advise restart_limit, which would make the
# healthy worker FATAL on every node. One crash among those exits should not change that.
. "$(dirname "$0")/../lib.bash"
port=47330 nodes=2
for n in 1 2; do
	node $n <<-X
		[program:worker]
		command=sh -c "echo >>$d/runs; sleep 0.5; [ \$(wc -l <$d/runs) != 2 ]"
		replicas=1
		startsecs=0
		autorestart=true
	X
done
cluster
is_flapping() { at 1 doctor | tee "$d/said" | grep flapping; }
for _ in 1 2 3; do
	soon is_flapping || untried "doctor does not name the worker: $(<"$d/said")"
	grep -q restart_limit "$d/said" && wrong "doctor advises: $(grep restart_limit "$d/said")"
done
right "doctor does not advise restart_limit"
