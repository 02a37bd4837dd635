#!/bin/bash
# A kill and a full disk interrupt a snapshot, and the restore of each kind of kept state. The shop keeps every row, and the
# state can still be restored. Snapshots give way on a disk that runs low, and a deploy then continues with a warning.
# weight: 10
# heavy
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
for disk in 1 2; do
	{ mkdir "$disk" && mount -t tmpfs -o size=2g,mode=755 disk "$disk"; } || skip "needs a tmpfs"
done
trap 'umount -l "$d"/{1,2}; finish' EXIT
leave() { mount -o "remount,size=$(($(df -m --output=used "$1" | tail -n 1) + $2))m" "$1"; }
gates
form
own=$'shared=data/,uploads/\nsticky=true\ncopy_every=1h\nprepare=true' store v1 mb=30
launch v1
home=$(place)
via=$(other "$home")
await "no copy is listed" gives 'copy-.*' states 1 copy
# kill_during FOLDER COMMAND...: cuts the power of the data node when it has created this work folder, and starts it again.
kill_during() {
	behind "${@:2}"
	python3 - "$d/$home/*/data/shop/$1" "$(daemon "$home")" <<-'X' || untried "the folder $1 does not appear"
		import glob, os, signal, sys, time
		signal.alarm(60)
		while not glob.glob(sys.argv[1]): time.sleep(0.001)
		os.kill(int(sys.argv[2]), signal.SIGSTOP)
	X
	blackout "$home"
	if [ "$2" = ship ]; then joined 1; else joined 4; fi # The result of the restore is unknown.
	back "$home"
	await "the shop does not return" gives ' 200' ask "$via" /
	intact "after a kill during '${*:2}'"
}
buy "$via" first-0
kill_during incoming-snapshot ship "$via" v1
now "half a snapshot is listed" test -z "$(states 1 snapshot)"
await "the next deploy fails" ship "$via" v1

for kind in snapshot set-aside copy; do
	state=$(states 1 $kind | tail -n 1)
	buy "$via" "$kind-0"
	kill_during incoming sv "$via" data restore shop --from "$state" --yes
	# The restore goes to the node that does not have the state, because a full disk would drop or consume that.
	target=$(other "${state##*-n}")
	await "the copy is not made" not gives 'warning.*' eval 'sv 1 data shop 2>&1'
	leave "$target" 5
	await "snapshots stay on a full disk" not gives "n$target" states 1 snapshot
	leave "$target" 5
	ends_with 1 'nothing was restored.*not enough free disk space' sv 1 data restore shop --from "$state" --nodes "n$target" --yes
	intact "after a restore of $state onto a full disk"
	leave "$target" 2000
	must 0 sv 1 data restore shop --from "$state" --yes
	: >answers
done
ends_with 0 'was dropped for lack of disk space' sv "$home" history
leave "$home" 100
ends_with 0 'warning: the snapshot .* is skipped: it does not fit' ship "$via" v1
right "no interruption has cost a row or a state"
