#!/bin/bash
# The deploy of a tiny app should cause about the same traffic whether or not the cluster has ten other apps. CONTROL: no other apps.
. "$(dirname "$0")/../lib.bash"
# The case starts again with a network of its own, whose traffic it counts.
if [ -z "$CASE_APART" ]; then
	unshare --net true 2>/dev/null || skip "needs root"
	trap - EXIT
	rmdir "$d"
	CASE_APART=1 exec unshare --net bash "$0"
fi
ip link set lo up
. "$(dirname "$0")/../apps.bash"
nodes=2
traffic() { awk -F"[: ]+" '$2 == "lo" {print int($3 / 1000)}' /proc/net/dev; }
# tiny APP PROGRAM...: writes an app.
tiny() {
	{
		printf '[app:%s]\nsoak=0\n' "$1"
		printf '[program:%s]\ncommand=sleep 1000\nreplicas=2\nstartsecs=0\n' "${@:2}"
	} | app "$1"
}
# measure deploys a change, and sets $sent to its traffic in kB.
measure() {
	local before
	before=$(traffic)
	echo change >>shop/file
	must 0 sv 1 deploy shop
	sent=$(($(traffic) - before))
}
bare
tiny shop web
measure
measure
alone=$sent
[ -n "$CONTROL" ] || for i in $(seq 10); do
	tiny "other$i" web worker mail
	must 0 sv 1 deploy "other$i"
done
# Unrelated traffic may coincide with one deploy.
for _ in 1 2 3; do
	measure
	[ "$sent" -ge $((2 * alone + 100)) ] || right "the deploy sends $alone kB, and later $sent kB"
done
wrong "the same deploy sends $alone kB alone, and $sent kB beside ten other apps"
