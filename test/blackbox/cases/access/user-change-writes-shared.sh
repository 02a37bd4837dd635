#!/bin/bash
# While the user of an app changes, the commands of the new version and the serving version both write shared/.
# needs: root unshare setpriv useradd
[ "$INSIDE" ] || INSIDE=1 exec unshare -m --propagation private bash "$0"
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
{ cp -a /etc etc && mount --bind etc /etc && mount -t tmpfs log /var/log && mount -t tmpfs -o mode=755 lib /var/lib; } ||
	skip "needs an /etc of its own"
nodes=1 drop='' PATH=$PATH:/usr/sbin
version() {
	printf '%s\n' '[app:shop]' "path=$d/srv" shell=true shared=data/ "${@:2}" '[program:web]' command=./bin/web | app "$1"
}
only() { [ "$(stat -c '%U %a' srv/shared/data{,/db,"/$2"} | xargs)" = "$1 755 $1 600 $1 644" ]; }
version old 'prepare=echo old >data/db && chmod 600 data/db'
version bad user=nobody 'prepare=echo bad >>data/db && touch data/bad && false'
version new user=nobody 'prepare=echo prepared >>data/db && touch data/new' \
	"prepare_once=echo migrated >>data/db && until test -e $d/flags/go; do sleep 0.1; done"
python3 -c 'import os; os.setxattr("flags", "system.posix_acl_access", b"\2\0\0\0")' || skip "needs access control lists"
bare
must 0 ship 1 old
must 1 ship 1 bad
await "a failed change does not give the data back" only sv-shop bad
await "the user of the failed version keeps its access" eval '! can nobody ls srv/shared'

ship 1 new >deploy.out 2>&1 &
deploy=$!
await "the migration cannot write the data" grep -q migrated srv/shared/data/db
now "the old version has stopped" runs web 1 old
must 0 can sv-shop sh -c 'cd srv/shared/data && echo served >>db && echo served >>new && touch late'
touch flags/go
wait $deploy || wrong "the deploy fails: $(tail -n 1 deploy.out)"
[ "$(xargs <srv/shared/data/db)" = "old bad prepared migrated served" ] || wrong "a write is missing"
now "the new user does not get the data with its modes" only nobody late
! can sv-shop ls srv/shared || wrong "the former user keeps its access"
right "both users write the data until one of them takes over"
