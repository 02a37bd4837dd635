#!/bin/bash
# A set fails, and the disk of the state folder is full by then, so the node cannot go back. There is room again soon.
# The node must then go back, or fleet must say that it differs.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
unshare -m true 2>/dev/null || skip "needs root and mount namespaces"
[ "$CASE_MOUNTS" ] || {
	CASE_MOUNTS=1 unshare -m "$0"; exit
}
mkdir "$d/set" "$d/state"
mount -t tmpfs -o size=4m,mode=700 none "$d/state"
trap 'umount -l "$d/state"; finish' EXIT
conf "fleet=true
state_dir=$d/state" </dev/null
up
printf '[program:web]\ncommand=sleep 1000\n' >"$d/set/a.conf"
ctl apply "$d/set" --yes --soak 0 >/dev/null
reach web RUNNING
printf '[program:web]\nautorestart=false\ncommand=sh -c "[ -n \\"$CONTROL\\" ] || cat /dev/zero >%s/state/log; sleep 2; exit 1"\n' "$d" >"$d/set/a.conf"
ctl apply "$d/set" --yes --soak 6 >/dev/null
rm -f "$d/state/log"
soon is web RUNNING && right "the node is back"
ctl fleet >"$d/o" || right "fleet says that the node differs"
wrong "the node has the withdrawn set, web is $(state web), and fleet ends with 0: $(head -n 1 "$d/o")"
