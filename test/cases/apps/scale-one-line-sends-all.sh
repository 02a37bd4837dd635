#!/bin/bash
# An app has 6 MB of libraries, and a fresh checkout changes one line of another file. The deploy should not send the libraries again, neither
# from the client nor between the nodes. Nodes whose kept archives are damaged should still get the next version.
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
head -c 6000000 /dev/urandom | split -b 60000 - shop/lib
deploy_line() {
	local i
	echo "$1" >shop/line
	must 0 sv 1 deploy shop
	for i in $(seq $nodes); do diff -r shop "$(find "$i" -path '*/shop/current')/" || wrong "n$i has other files than the $1 version"; done
}
bare
deploy_line first

touch -d yesterday shop/*
before=$(traffic)
deploy_line second
sent=$(($(traffic) - before))
[ "$sent" -lt 4000 ] || wrong "a change of one line in an app of 6 MB has sent $sent kB"

find 2 -name '*.archive' -exec truncate -s 3000000 {} +
find 4 -name '*.archive' -exec shred -x -n 1 {} +
deploy_line third
right "a change of one line has sent $sent kB"
