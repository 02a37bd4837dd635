#!/bin/bash
# Two nodes have written a file that the app does not share yet. Each refusal advises the same two deploys, and they work.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
# variant APP_LINES...: writes the folder v1.
variant() {
	app v1 < <(printf '%s\n' '[app:shop]' "$@" '[program:web]' command=./bin/web '[program:worker]' command=./bin/web)
}
bare
variant
must 0 ship 1 v1 --soak 0
await "the programs do not run" eval 'runs web 1 && runs worker 1'
for n in 1 2; do
	echo "n$n" >"$d/$n/d.apps/shop/current/records"
done
advice='first deploy with sticky=false.*then deploy with sticky=true, with nodes='
variant shared=records
ends_with 1 "$advice" ship 1 v1
variant shared=records sticky=true
ends_with 1 "$advice" ship 1 v1
variant shared=records sticky=true nodes=n1
ends_with 1 "$advice" ship 1 v1

variant shared=records sticky=false
must 0 ship 1 v1 --soak 0
variant shared=records sticky=true nodes=n1
ends_with 0 'shop is sticky' ship 1 v1 --soak 0
now "the app lacks its records" grep -qx n1 "$d/1/d.apps/shop/current/records"
right "the advice makes the app sticky"
