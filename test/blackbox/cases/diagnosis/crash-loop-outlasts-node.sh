#!/bin/bash
# A program and a replica crash three times, with a restart of the daemon in between. Both should be flapping.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
script "$d/crash" "touch $d/flags/up-\$1; until rm $d/flags/crash-\$1 2>&-; do sleep 0.2; done; exit 3"
members <<X
[program:plain]
command=$d/crash plain
startsecs=0
[program:copy]
command=$d/crash copy
startsecs=0
replicas=1
X
await_starts() { for name in plain copy; do await "$name does not start" rm "$d/flags/up-$name"; done; }
crash_both() {
	touch "$d/flags/crash-plain" "$d/flags/crash-copy"
	await_starts
}
is_flapping() { sv 1 doctor | grep -q "flapping.*$1"; }
is_calm() { ! is_flapping "$1"; }
form
await_starts
crash_both
crash_both
must 0 sv 1 reload
await_starts
crash_both
for name in plain copy; do
	await "$name is not flapping" is_flapping "$name"
	must 0 sv 1 restart "$name:*"
	await "a restart of $name does not end the series" is_calm "$name"
done
right "the crashes before and after the restart count together"
