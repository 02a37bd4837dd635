#!/bin/bash
# A node is lost three times. doctor and why should report that, although the node runs again.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
prints() { sv "${@:2}" | grep -q "$1"; }
bare
for _ in 1 2 3; do
	off 2
	await "n2 is not lost" prints 'n2 is STOPPED' 1 why n2
	boot 2
	complete
done
await "doctor does not report n2" prints 'n2 is flapping' 1 doctor
await "why does not report n2" prints 'n2 is flapping' 2 why n2
# The deadline of a clean reboot depends on this reason.
kill "$(daemon 2)"
await "n1 does not learn of the signal" prints 'was shut down by a signal' 1 why n2
right "a node that is lost again and again is a problem"
