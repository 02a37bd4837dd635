#!/bin/bash
# The shop writes a database outside shared. No command moves it away from that file unless it is forced, and doctor names the file after it was left behind.
# A rollback to that version uses links, which data move must also give to the target. An upgrade waits for that move.
# weight: 3
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=3
gates
form
refused() {
	must 1 sv "$@"
	grep -q "releases/1/shop.db.*data move" <<<"$said" || wrong "$2 does not name the database and the remedy: $said"
}
own=''
store v1 db=shop.db
launch v1
buy 1 first-1
home=$(place) before=$(live)
via=$(other "$home")
refused "$via" drain "n$home"
refused "$via" remove-node "n$home" </dev/null
now "a refused command has touched the shop" test "$(live)" = "$before"
must 0 sv "$via" drain "n$home" --force
must 0 sv "$via" undrain "n$home"
await "the shop does not leave its node" eval 'place >/dev/null && [ "$(place)" != "$home" ]'
: >"$d/answers"
buy 1 second-0
seat=$(place)

own=$'shared=shop.db,uploads/\ncopy_every=1h'
store v2 db=shop.db
must 0 ship 1 v2
! grep -q 'copy_every: only' <<<"$said" || wrong "the deploy asks for an option that the shop does not need"
await "doctor does not name the first database" doctor_names 1 "shared/shop.db behind, and uses its data on n$seat"
[ "$(sv 1 doctor 2>&1 | grep -c 'behind, and uses')" = 1 ] || wrong "doctor names a node on which the shop has never run"

must 0 sv 1 rollback shop
must 0 sv 1 data save shop "$d/shop.tar.gz"
! grep -q missing <<<"$said" || wrong "data save takes a link for a missing database: $said"
target=$(other "$home" "$seat")
# A node that has missed version 2 has no links in version 1.
find "$d/$target" -path '*/releases/1/*' -type l -delete
mark
behind sv 1 data move shop "n$target"
await "the move does not stop the shop" seen down web
must 0 sock "$seat" upgrade
joined 0
await "the shop does not move" on web "n$target"
intact "after the move of the earlier version"
right "the shop leaves its database only by force, and doctor names it"
