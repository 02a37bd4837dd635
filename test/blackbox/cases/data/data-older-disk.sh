#!/bin/bash
# The data node returns with last night's disk. The app runs and copies continue, but the copy with the day's orders stays.
# An alert says so, and doctor names that copy until the user deletes its folder.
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
back "$home"
await 30 "the shop does not run on the older disk" gives ' 200' ask "$via" /
for key in later-1 later-2; do
	buy "$via" $key
	echo $key >later
	await 40 "the copies do not continue" copied later
done
await 10 "doctor does not name the newer copy" reported
await "no alert names the older data" grep -qs 'older data of shop' told
folder=$(grep -oE "$d/$via/[^ ]*/copy-[0-9]+" report)
grep -q "data restore shop --from ${folder##*/}-n$via" report || wrong "doctor does not name the restore: $(cat report)"
holds day "$(find "$folder" -name shop.db)" || wrong "the folder that doctor names: $lack"
must 0 sv "$via" data restore shop --from "${folder##*/}-n$via" --yes
intact "after the restore of the newer copy" day
rm -r "$folder"
await 20 "the problem outlasts the folder" eval '! reported'
right "the newer copy outlives the return of an older disk"
