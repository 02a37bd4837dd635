#!/bin/bash
# The first sticky version of an app says once that a spare will share its data, and names only the programs for which
# max_per_node=1 prevents that. So does a version that writes in HOME, or first shares what the app has written.
# weight: 4
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
# expect_notes COUNT WHAT: deploys v1, and counts the lines about shared data.
expect_notes() {
	must 0 ship 1 v1
	[ "$(grep -c 'two processes' <<<"$said")" = "$1" ] || wrong "$2 does not have $1 notes: $said"
	[[ $1 == 0 || $said == *'note: two processes '*$'set max_per_node=1 in [program:web]\n'* ]] ||
		wrong "the note of $2 is: $(grep 'two processes' <<<"$said")"
}
gates
form
version v1
expect_notes 0 "an app that is not sticky"
own=$'shared=data/\nsticky=true'
version v1
expect_notes 1 "the version that makes the app sticky"
echo 2 >v1/VERSION
expect_notes 0 "the next version"

name=blog domain=http://blog.example.test
version v1 '' '[program:worker]' 'command=sleep 1000' '[program:assets]' static=bin/ "domain=$domain/assets" \
	'[program:single]' command=./bin/web max_per_node=1 "domain=$domain/single" \
	'[program:pair]' command=./bin/web replicas=2 "domain=$domain/pair"
expect_notes 1 "a first version"
[[ $said != *warning* ]] || wrong "the first version warns: $(grep warning <<<"$said")"

name=flows domain=http://flows.example.test own=written_files=refuse
for file in "\$HOME/flows" data/flows; do
	version v1
	script v1/bin/start "mkdir -p data && date >$file && exec ./bin/web"
	sed -i 's|^command=./bin/web|command=./bin/start|' v1/supvisors.conf
	expect_notes 1 "a version that writes $file"
	own+=$'\ndisposable=~/flows\nshared=data/'
done
expect_notes 0 "the second version that shares data/"
right "only a version with news about its data has the note"
