#!/bin/bash
# A port without a login takes no code, runs no command and takes no secret. The daemon's own socket does, and each use is on record.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1 login='' as=''
for v in v1 v2; do app $v <<X
[app:shop]
[program:web]
command=./bin/web
X
done
bare
records() { echo "$(sock 1 history -o json | grep -c '"kind": *"command"') $(sock 1 audit export | grep -c '"kind": *"command"')"; }
recorded() {
	local h a
	read -r h a <<<"$(records)"
	[ "$h" -gt "${1% *}" ] && [ "$a" -gt "${1#* }" ]
}
use() {
	local before
	before=$(records)
	must 0 sock 1 "$@"
	soon recorded "$before" || timed_out "the history or the audit trail has no record of $1"
}
use deploy "$d/v1" --soak 1
now "v1 does not run" runs web 1 v1
use secret set shop KEPT <<<one
use run shop -- touch "$d/flags/allowed" </dev/null
[ -e "$d/flags/allowed" ] || wrong "run by the socket has not run"
before=$(live)
must 0 sv 1 apps
must 1 ship 1 v2
must '[1-9][0-9]*' sv 1 run shop -- touch "$d/flags/ran" </dev/null
must 1 sv 1 secret set shop ADDED <<<two
must 1 sv 1 secret rm shop KEPT
now "a deploy without a login has had an effect" kept "$before"
[ ! -e "$d/flags/ran" ] || wrong "run without a login has run"
must 0 sock 1 secret list shop
grep -q KEPT <<<"$said" && ! grep -q ADDED <<<"$said" || wrong "secrets were changed without a login: $said"
right "deploy, run and secret need a login or the socket, and are recorded"
