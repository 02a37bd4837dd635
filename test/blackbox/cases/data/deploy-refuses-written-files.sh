#!/bin/bash
# An app stores an upload beside its code, and changes a deployed db.json. A deploy is refused, also with --force, until the
# file has the advised line. Its caches cause no refusal, and neither does a rollback.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
declare said
nodes=1
gates
form
variant() {
	own=$1 version v1
	echo '[]' >v1/db.json
}
variant
must 0 ship 1 v1 --soak 0
must 0 sv 1 run shop -- sh -c 'mkdir -p dist .nuxt && touch dist/app.js .nuxt/a b.pyc db.json && cp /bin/true server' </dev/null
must 0 ship 1 v1 --soak 0
must 0 sv 1 run shop -- sh -c 'mkdir uploads && touch uploads/a.pdf && echo order >db.json' </dev/null
for flag in --force --plan; do
	must '1|2' ship 1 v1 $flag
	grep -q 'set shared=db.json,uploads/ in \[app:shop\]' <<<"$said" || wrong "with $flag, the line is missing: $said"
done
variant shared=db.json,uploads/
must 0 ship 1 v1 --soak 0
must 0 sv 1 run shop -- sh -c 'grep order db.json && ls uploads/a.pdf && touch note' </dev/null
ends_with 0 'warning: .*releases/3/note' sv 1 rollback shop --soak 0
right "the deploy waits for the line that keeps the files"
