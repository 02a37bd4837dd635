#!/bin/bash
# A drain moves one of two replicas, and a deploy begins. The deploy says that it waits, and one replica keeps serving.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
bare
for v in v1 v2; do
	app $v <<-X
		[app:shop]
		[program:web]
		command=./bin/web gate
		replicas=2
		ready_check=log:ready
	X
done
open_gates() { touch "$d"/flags/web_{0,1}; }
waits_or_stops() { grep -q "last replica that serves" "$d/deploy.out" || seen down web_0; }
open_gates
must 0 ship 1 v1
soon runs web 2 || untried "web does not run"
stays=$(node_of web_0) leaves=$(node_of web_1)
mark
rm "$d/flags/web_1" # The replica that moves needs some time to become ready.
must 0 sv 1 drain "n$leaves" --no-wait
soon seen begin web_1 || untried "web_1 does not move"
ship 1 v2 --first "n$stays" >"$d/deploy.out" 2>&1 &
deploy=$!
await "the deploy does not say what it waits for" waits_or_stops
open_gates
wait $deploy || wrong "the deploy has failed: $(tail -n 3 "$d/deploy.out")"
[ "$(most_down web)" -le 1 ] || wrong "the deploy stopped the only serving replica while the other was moving"
now "not all replicas have the new version" runs web 2 v2
right "one replica was serving at all times"
