#!/bin/bash
# The shop keeps its database in the folder that its build wipes. A deploy is refused until the file is shared, and then keeps the rows.
# A version that wipes the folder when it starts fails, and the rollback keeps the rows too.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=1
gates
form
db=.next/standalone/shop.db
build="rm -rf .next && ./bin/web setup db=$db"
# variant LINES...: writes the folder v1 with these lines in [app:shop].
variant() {
	own=$(printf '%s\n' shell=true "$@")
	store v1 db=$db
	sed -i 's/^command=/&exec /' v1/supvisors.conf
}
refused() {
	must 1 ship 1 v1
	grep -q "$1" <<<"$said" || wrong "the failure does not say '$1': $said"
	intact "after '$1'"
}
variant "prepare=$build"
launch v1
buy 1 a1
refused "shared=$db"

variant "prepare=$build" shared=$db
for key in b1 c1; do
	must 0 ship 1 v1
	grep -q 'warning.*replaced the link' <<<"$said" || wrong "the deploy drops the database of the build without a word: $said"
	buy 1 $key
	intact "after a build"
done
variant "prepare_once=$build" shared=$db
refused 'the command has removed the link'
variant shared=$db
sed -i 's/^command=/&rm -rf .next \&\& /' v1/supvisors.conf
before=$(pid_of web)
refused 'a program has removed the link'
[[ $(pid_of web) == "$before" ]] || wrong "the old replica was stopped for a version without its data"
right "no build has cut the shop off from its database"
