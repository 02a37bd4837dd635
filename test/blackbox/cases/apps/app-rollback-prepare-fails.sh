#!/bin/bash
# A rollback that must prepare its version again shows the output of a failing prepare command.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
for version in v1 v2; do
	app $version <<X
[app:shop]
shell=true
prepare=pwd >$d/flags/$version.folder; echo first line; echo last line; test ! -e $d/flags/broken
[program:web]
command=./bin/web
ready_check=log:ready
X
done
bare
must 0 ship 1 v1 --soak 0
must 0 ship 1 v2 --soak 0
must 0 sv 1 rollback shop
must 0 sv 1 rollback shop 2
! grep -q 'first line' <<<"$said" || wrong "a rollback repeats the output of an earlier deploy: $said"
rm -r "$(cat "$d/flags/v1.folder")"
touch "$d/flags/broken"
must 1 sv 1 rollback shop 1
grep -q '| first line' <<<"$said" || wrong "the rollback does not show the output of prepare: $said"
right "the rollback shows the output of prepare"
