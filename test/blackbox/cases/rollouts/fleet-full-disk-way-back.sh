#!/bin/bash
# A set fails, and the disk of the state folder is full by then, so the node cannot go back. There is room again soon.
# The node must then go back.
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
result='set 2 is withdrawn, but not all nodes could roll back:.*no space left on device'
[ -z "$CONTROL" ] || result='set 2 is withdrawn; set 1 is in use'
ends_with 1 "$result" ctl apply "$d/set" --yes --soak 6
rm -f "$d/state/log"
is_back() { is web RUNNING && [ "$(xargs -0 <"/proc/$(ctl pid web)/cmdline")" = 'sleep 1000' ]; }
soon is_back || wrong "the node has the withdrawn set, and web is $(state web)"
right "the node is back"
