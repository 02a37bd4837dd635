#!/bin/bash
# A first deploy fails on another node. It must quote 30 lines without secrets, and name a command that shows more.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
bare
must 0 sock 1 secret set shop TOKEN <<<tiger-lily
fails() {
	printf '%s\n' '[app:shop]' nodes=n2 '[program:web]' "$@" | app v1
	script v1/bin/fail "seq -f 'line %g.' 39; echo \"token \$TOKEN\"; exit 1"
	echo text >v1/site.tmpl
	must 1 ship 1 v1
	[ "$(grep -c '| line' <<<"$said")" = 29 ] || wrong "$*: the deploy does not quote 30 lines: $said"
	! grep -q tiger-lily <<<"$said" || wrong "$*: the deploy shows a secret"
}
shows_more() {
	local words
	read -ra words < <(sed -n 's/.*to see more, run: supervisorctl //p' <<<"$said") || wrong "no command is named: $said"
	must 0 sv 1 "${words[@]}"
	grep -qF 'line 1.' <<<"$said" || wrong "${words[*]} does not show more: $said"
	! grep -q tiger-lily <<<"$said" || wrong "${words[*]} shows a secret"
}
fails command=./bin/fail ready_check=log:ready
shows_more
fails command=./bin/web pre_start=./bin/fail
shows_more
fails command=./bin/web alive_check=./bin/fail alive_period=1 alive_failures=1
shows_more
fails command=./bin/web '[template:site]' source=site.tmpl "target=$d/flags/site" check=./bin/fail
for command in 'releases shop' history; do
	# shellcheck disable=SC2086 # The command has several words.
	must '0|1' sv 2 $command
	! grep -q '| line' <<<"$said" || wrong "$command has the quoted lines: $said"
done
right "a failure shows its last lines, and the command for more"
