#!/bin/bash
# A sticky shop gets another path, and its node is later restored onto a blank server. Each time, the printed advice leads to
# the running shop with its data. deploy and data restore never demand each other. An archive also fits a renamed
# state directory, but never replaces one that another app now uses.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=1
gates
form
for path in old new; do
	own=$(printf '%s\n' shared=data/,uploads/ sticky=true "path=$d/1/$path" "prepare_once=touch $d/flags/migrated")
	store "in-$path" state state_directory=before
done
launch in-old
buy 1 kept-0

ends_with 1 "undeploy the app, move the folder $d/1/old to $d/1/new.*secrets" ship 1 in-new
must 0 sv 1 undeploy shop --yes
ends_with 1 "left its data in $d/1/old: move that folder to $d/1/new" ship 1 in-new
mv 1/old 1/new
rm flags/migrated
await "the node does not miss the folder" gives '\(lost\).*' sv 1 data shop
launch in-new
intact "in the new path"
now "the deploy to the new path has skipped the migration" rm flags/migrated

must 0 sv 1 secret set shop KEY <<<abcdefgh
must 0 sv 1 data save shop "$d/shop.tgz"
must 0 sock 1 backup "$d/node.tgz"
blackout 1
rm -r 1/new 1/d.state
must 0 "$SUPERVISORD" restore -c "$d/1/s.conf" "$d/node.tgz"
back 1
await "doctor does not ask for the code" doctor_names 1 'cannot take version'
ends_with 1 'deploy it first' sv 1 data restore shop "$d/shop.tgz" --yes
ends_with 1 'deploy the app first' sv 1 data restore shop "$d/shop.tgz" --yes --nodes n1
ends_with 0 'will not start yet.*data restore shop' ship 1 in-new
now "the shop has run without its data" test ! -e flags/migrated -a ! -e 1/new/shared/data/shop.db
must 0 sv 1 data restore shop "$d/shop.tgz" --yes
intact "on the blank server"
now "the shop has lost its secret" all_have web KEY abcdefgh

state=$(dirname "$(seat files)")
must 0 sv 1 undeploy shop --yes
mv "$state/before" "$state/after"
store in-new state state_directory=after
launch in-new
must 0 mv "$state/after/upload-kept-0" "$state/after/misplaced"
ends_with 1 'add --force to restore it as "state/after"' sv 1 data restore shop "$d/shop.tgz" --yes
must 0 sv 1 data restore shop "$d/shop.tgz" --yes --force
intact "in the renamed state directory"

must 0 sv 1 data save shop "$d/after.tgz"
own+=$'\ndisposable=/shop.db*,/upload-*'
store in-new state state_directory=third
launch in-new
ends_with 1 'add --force to restore it as "state/third"' sv 1 data restore shop "$d/after.tgz" --yes
must 0 sv 1 data restore shop "$d/after.tgz" --yes --force
intact "beside the former state directory"
now "the former state directory has lost its files" test -e "$state/after/upload-kept-0"
must 0 sv 1 data save shop "$d/both.tgz"
ends_with 0 'does not use the restored files in the state_directory "after"' sv 1 data restore shop "$d/both.tgz" --yes
intact "after a restore of both state directories"

must 0 rm -r "$state/after"
app blog < <(printf '%s\n' '[app:blog]' '[program:editor]' 'command=sleep 1000' startsecs=0 state_directory=after)
launch blog
must 0 touch "$state/after/draft"
ends_with 1 'on n1: add --force to restore it as "state/third"' sv 1 data restore shop "$d/after.tgz" --yes
ends_with 1 "a program on n1 already uses $state/after" sv 1 data restore shop "$d/both.tgz" --yes
ends_with 1 "a program on n1 already uses $state/after" sv 1 data restore shop "$d/both.tgz" --yes --force
must 0 sv 1 undeploy blog --yes
ends_with 1 "$state/after on n1 contains files.*rename $state/after" sv 1 data restore shop "$d/both.tgz" --yes --force
now "the restore has changed another app's state directory" test "$(ls "$state/after")" = draft
must 0 mv "$state/after" "$state/blog"
ends_with 1 'on n1: add --force to create it' sv 1 data restore shop "$d/both.tgz" --yes
must 0 sv 1 data restore shop "$d/both.tgz" --yes --force
intact "after the other app has vacated the state directory"

must 0 sv 1 undeploy shop --yes
rm -r 1/new
ends_with 0 'will not start yet.*data restore shop' ship 1 in-new
right "the shop has its data in another path, and on a blank server"
