#!/bin/bash
# The data node returns with last night's disk. The app waits, and an alert and doctor name the two ways on. After the user
# has accepted the older data, copies continue, and the copy with the day's orders can still be restored. Data from before
# that restore then has the same two ways on.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
says() { "${@:2}" 2>&1 | grep -q "$1"; }
nodes=2
receiver 8099
gates $'[notify:chat]\nurl=http://127.0.0.1:8099/\ngather=1'
form
own=$(printf '%s\n' shared=data/,uploads/ sticky=true copy_every=10s)
store v1
launch v1
home=$(place)
via=$(other "$home")
copied() { survives "$via" "$1" && ! find "$d/$via" -name incoming-copy | grep -q .; }
reported() {
	sv "$via" doctor >report 2>&1
	grep -q 'older data of shop' report
}

soon 10 gives ' 200' ask "$via" /
buy "$via" night-1
await 40 "no first copy is made" says "copy on n$via" sv "$via" data shop
tar -C "$d/$home" -cpf disk.tar . 2>/dev/null
buy "$via" day-1
acknowledged >day
await 40 "the copy does not get the day's orders" copied day
! reported || wrong "doctor reports older data too early: $(cat report)"

blackout "$home"
find "$d/$home" -mindepth 1 -delete
tar -C "$d/$home" -xpf disk.tar
mark
back "$home"
await 30 "doctor does not name the older data" reported
[ -z "$(events up)" ] || wrong "the shop has started on the older disk"
for way in "data restore shop" "data move shop n$home"; do
	grep -q "$way" report || wrong "doctor does not name $way: $(cat report)"
done
await "no alert names the older data" grep -qs 'older data of shop' told
newer=$(sv "$via" data shop 2>&1 | grep -oE "copy-[0-9]+-n$via" | head -n 1)

must 0 sv "$via" data move shop "n$home"
await 30 "the shop does not run on the accepted data" gives ' 200' ask "$via" /
buy "$via" later-1
echo later-1 >later
await 40 "the copies do not continue" copied later
! reported || wrong "the problem outlasts the choice: $(cat report)"
shared=$(dirname "$(dirname "$(realpath "$(seat db)")")")
cp -a "$shared" volume
must 0 sv "$via" data restore shop --from "$newer" --yes
intact "after the restore of the newer copy" day

buy "$via" restored-1
echo restored-1 >restored
await 40 "the restored data is not copied" copied restored
blackout "$home"
find "$shared" -mindepth 1 -delete
cp -a volume/. "$shared"
back "$home"
await 30 "doctor does not name the data from before the restore" reported
grep -q "data move shop n$home" report || wrong "doctor does not name data move: $(cat report)"
must 0 sv "$via" data move shop "n$home"
intact "after the choice of the data from before the restore" later
right "the shop waits instead of running on an older disk"
