#!/bin/bash
# The shop moves away from a node whose disk has no byte left. The move names an upload that stays behind, and the old node keeps .env.
# Then the new node dies, and the shop continues from a copy that fills most of its disk.
# weight: 4
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=2
for disk in 1 2; do
	{ mkdir "$disk" && mount -t tmpfs -o size=2g,mode=755 disk "$disk"; } || skip "needs a tmpfs"
done
trap 'umount -l "$d"/{1,2}; finish' EXIT
leave_4mb() { mount -o "remount,size=$(($(df -k --output=used "$1" | tail -n 1) + 4000))k" "$1"; }
gates
form
own=$'shared=data/,uploads/,.env\nsticky=true\ncopy_every=10s'
store v1
launch v1
from=$(place)
to=$(other "$from")
version=$(seat cwd)
buy "$from" first-0
must 0 sv "$to" run shop -- sh -c 'head -c 8M /dev/urandom >uploads/film; echo A=1 >.env; echo x >photo; cp data/shop.db ../../top.db' </dev/null
must 1 sv "$to" data move shop "n$to"
grep -q 'top.db.*missing' <<<"$said" || wrong "the move does not name a database in the app's path: $said"
rm "$version/../../top.db"

leave_4mb "$from"
cat /dev/zero >"$from/filler" 2>/dev/null
must 0 sv "$from" data move shop "n$to"
grep -qF "stay behind in \"$version/photo\"" <<<"$said" || wrong "the move does not name just the upload outside shared: $said"
intact "after the move from a full disk"
await "the old node lacks .env" grep -qs A=1 "$version/.env"

rm "$from/filler"
mount -o remount,size=2g "$from"
await "n$from gets no copy" eval 'sv "$to" data shop | grep -q "copy on n$from"'
blackout "$to"
leave_4mb "$from"
await "the data node is not lost" eval 'sv "$from" data shop | grep -q "(lost)"'
must 0 sv "$from" data restore shop --yes
intact "after the restore of a copy that does not fit twice"
right "a full disk has blocked neither a move nor a restore"
