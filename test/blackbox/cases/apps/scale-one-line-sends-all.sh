#!/bin/bash
# An app has 8 MB of libraries, and a fresh checkout changes one line of another file. The deploy should not send the libraries again, neither
# from the client nor between the nodes, even if the kept version is a compressed tar from curl.
# Nodes whose kept archives are damaged should still get the next version.
. "$(dirname "$0")/../lib.bash"
if [ -z "$CASE_NET" ]; then # The case counts the traffic of a network of its own.
	unshare --net true 2>/dev/null || skip "needs root"
	trap - EXIT
	rmdir "$d"
	CASE_NET=1 exec unshare --net bash "$0"
fi
ip link set lo up
. "$(dirname "$0")/../apps.bash"
nodes=4 # The last node fetches from a relay.
traffic() { awk -F"[: ]+" '$2 == "lo" {print int($3 / 1000)}' /proc/net/dev; }
app shop <<<$'[app:shop]\nsoak=0\n[program:web]\ncommand=sleep 1000\nstartsecs=0'
head -c 5000000 /dev/urandom | base64 | sed "s/^/a compressible line /" | split -b 200000 - shop/lib
deploy_line() {
	local i
	echo "$1" >shop/line
	must 0 sv 1 deploy shop
	for i in $(seq $nodes); do diff -r shop "$(find "$i" -path '*/shop/current')/" || wrong "n$i has other files than the $1 version"; done
}
bare
tar czf shop.tgz shop
must 0 curl -sSf --noproxy '*' -m 75 -u ops:case-password -T shop.tgz "http://127.0.0.1:$((port + 1))/ops/apps/shop"

for line in first second; do
	touch -r shop/libaa -d '-1 day' shop/*
	before=$(traffic)
	deploy_line $line
	sent=$(($(traffic) - before))
	[ "$sent" -lt 4000 ] || wrong "the $line change of one line in an app of 8 MB has sent $sent kB"
done
for i in $(seq $nodes); do cmp shop.tgz "$(find "$i" -name 1.archive)" || wrong "n$i has changed the archive from curl"; done

find 2 -name '*.archive' -exec truncate -s 3000000 {} +
find 4 -name '*.archive' -exec shred -x -n 1 {} +
deploy_line third
right "a change of one line has sent $sent kB"
