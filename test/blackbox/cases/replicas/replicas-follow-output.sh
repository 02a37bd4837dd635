#!/bin/bash
# A user follows the output of replicas that run on another node, and types into one. The new lines should arrive.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
members <<'X'
[program:echo]
command=cat
replicas=2
nodes=n2
X
form
await "the replicas do not run" sv 1 apps echo
sv 1 tail -f echo:echo_1 >"$d/one" 2>&1 &
sv 1 tail -f echo >"$d/both" 2>&1 &
has_echo() { grep -q 'typed$' "$d/fg"; }
{
	echo typed
	soon has_echo
} | sv 1 fg echo:echo_1 >"$d/fg" 2>&1
has_echo || wrong "fg does not show the output: $(tail -n 1 "$d/fg")"
await "tail -f of a replica does not show the line" grep -qx typed "$d/one"
await "tail -f of the program does not name the replica" grep -qx 'n2 echo:echo_1 | typed' "$d/both"
right "tail -f and fg reach a replica on another node"
