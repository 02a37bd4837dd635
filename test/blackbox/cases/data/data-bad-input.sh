#!/bin/bash
# A damaged, foreign or oversized archive, a full disk on either side, and a client that goes away each give a clear error.
# The shop keeps its process and its rows, and the saved file stays. The commands go through the node without the data.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=2
for disk in 1 2 laptop; do
	{ mkdir "$disk" && mount -t tmpfs -o size=2g,mode=755 disk "$disk"; } || skip "needs a tmpfs"
done
trap 'umount -l "$d"/{1,2,laptop}; finish' EXIT
gates
form
own=$'shared=data/,uploads/\nsticky=true'
store v1
launch v1
home=$(place)
via=$(other "$home")
buy "$home" saved-0
must 0 sv "$via" run shop -- sh -c 'head -c 16M /dev/urandom >uploads/film' </dev/null
must 0 sv "$via" data save shop laptop/saved
cp laptop/saved good
buy "$home" later-0
before=$(live)

unchanged() {
	now "$1 has restarted the shop" test "$(live)" = "$before"
	intact "after $1"
	{ cmp -s good laptop/saved && [ "$(ls -A laptop)" = saved ]; } || wrong "$1 has changed the saved files"
}
# refused PATTERN ARGS...: the command data fails with a matching message, and changes nothing.
refused() {
	must 1 sv "$via" data "${@:2}"
	grep -qE "$1" <<<"$said" || wrong "data ${*:2} does not say '$1': $said"
	unchanged "data ${*:2}"
}
# on_full_disk DISK ARGS...: like refused, while the disk has room for logs, but not for the data.
on_full_disk() {
	mount -o "remount,size=$(($(df -k --output=used "$1" | tail -n 1) + 4000))k" "$1"
	refused 'space|full' "${@:2}"
	mount -o remount,size=2g "$1"
}
rest() { curl -sS -u ops:case-password "http://127.0.0.1:$((port + via))/ops/data/shop/$1" "${@:2}"; }
# all_ended: the history has the end of each command that has begun.
all_ended() { sv "$via" history shop | grep -E 'data (save|restore)' | tail -n 1 | grep -qv begun; }

head -c -5 good >short
refused damaged restore shop short --yes
tar czf foreign v1 good
refused 'not an archive' restore shop foreign --yes
tar xzOf good --wildcards '*-data.json' | jq '.bytes = 9000000000' >supvisors-data.json
tar czf huge supvisors-data.json
refused 'space|full' restore shop huge --yes
refused 'no app' save shoq laptop/saved
refused 'no node' move shop n9
must 18 rest restore -T short
must 18 rest 'save?node=n9' -X POST
expect 'a move to an unknown node' 'status 400, exit 0' rest 'move?node=n9' -X POST -w 'status %{http_code}, exit %{exitcode}'

on_full_disk laptop save shop laptop/saved
on_full_disk "$home" save shop laptop/saved
on_full_disk "$home" restore shop good --yes
on_full_disk "$via" move shop "n$via"

rest save -X POST 2>/dev/null | head -c 1 >/dev/null
soon all_ended || wrong "a save outlives its client"
must 28 rest restore -T good --limit-rate 200k --max-time 2
soon all_ended || wrong "a restore outlives its client"
buy "$home" last-0
unchanged "a client that has gone away"

soon rest save -X POST -o newest || wrong "a save fails after the bad input"
must 0 rest restore -T newest
intact "after a save and a restore with curl"
right "bad archives, full disks and lost clients have changed nothing"
