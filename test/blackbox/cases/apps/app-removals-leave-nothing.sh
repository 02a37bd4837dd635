#!/bin/bash
# Review apps and programs with new names come and go. The daemon keeps neither goroutines nor timestamps for them, but their logs stay.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
members <<X
[include]
files=$d/batch.conf
[program:stays]
command=sh -c 'echo out; exec sleep 1000'
X
form
# A scrape may start the checks for problems, so the least of several counts.
goroutines() { for _ in {1..5}; do get $((port + 1)) /metrics; done | sed -n 's/^go_goroutines //p' | sort -n | head -n 1; }
is_level() { [ "$(goroutines)" -le $((before + 4)) ]; }
has_times() { [ "$(find "$d" -name '*.times' | wc -l)" = "$1" ]; }

printf '[program:batch%s]\ncommand=sh -c "echo out; exec sleep 1000"\n' 1 2 3 >"$d/batch.conf"
must 0 sv 1 update
await "the four logs have no timestamps" has_times 4
: >"$d/batch.conf"
must 0 sv 1 update
for i in {1..7}; do
	app review <<<"[app:review$i]"$'\n[program:web]\ncommand=sleep 1000\nstartsecs=0'
	must 0 sv 1 deploy "$d/review" --soak 0
	must 0 sv 1 undeploy "review$i" --yes
	before=${before:-$(goroutines)}
done
soon is_level || wrong "six undeployed apps have taken the daemon from $before to $(goroutines) goroutines"
soon has_times 1 || wrong "these files have timestamps for one log: $(find "$d" -name '*.times' -printf '%f ')"
[ "$(find "$d" -name 'batch*-stdout*.log' | wc -l)" = 3 ] || wrong "the logs of the removed programs are gone"
right "removed apps and programs leave only their logs"
