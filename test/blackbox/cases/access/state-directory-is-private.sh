#!/bin/bash
# A state_directory is closed to other apps, also after a restore, and no deploy takes it from its owner.
# The programs and commands of an app know the name of their user.
# needs: root unshare setpriv useradd
[ "$INSIDE" ] || INSIDE=1 exec unshare -m --propagation private bash "$0"
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
{ cp -a /etc etc && mount --bind etc /etc && mount -t tmpfs log /var/log && mount -t tmpfs -o mode=755 lib /var/lib; } ||
	skip "needs an /etc of its own"
declare said
nodes=1 drop='' PATH=$PATH:/usr/sbin
# deploy APP FOLDER [OPTION]
deploy() {
	rm -rf "$1"
	app "$1" <<X
[app:$1]
path=$d/srv/$1
shell=true
sticky=true
$3
[program:web]
state_directory=$2
environment=LOGNAME=own
startsecs=0
command=echo \$USER \$LOGNAME >\$STATE_DIRECTORY/list && exec sleep 1000
X
	ship 1 "$1"
}
file=/var/lib/shop/list
is_closed() { ! can nobody cat "$file" && can www-data cat "$file"; }
bare
must 0 deploy shop shop
await "the program has the wrong USER or LOGNAME" grep -qx 'sv-shop own' $file
ends_with 0 sv-shop sv 1 run shop -- printenv USER
now "a new folder is not closed" is_closed

install -d -o daemon /var/lib/package
ends_with 1 'from the app shop' deploy blog shop
ends_with 1 'from the app shop' deploy blog shop/inner
ends_with 1 'from the account daemon' deploy blog package

chmod o+rx /var/lib/shop
must 0 deploy shop shop keep=3
must 0 can nobody cat $file
must 0 sv 1 data save shop "$d/open.tar.gz"
chmod o= /var/lib/shop
must 0 sv 1 data restore shop "$d/open.tar.gz" --yes
now "a restore opens the folder" is_closed

must 0 deploy shop shop $'user=daemon\nprepare=cat '$file
[[ $said != *skipped* ]] || wrong "a change of the user takes no snapshot: $said"
! can sv-shop cat $file || wrong "the former user still reads the folder"

must 0 sv 1 undeploy shop --yes
ends_with 0 'files of an undeployed app' deploy blog shop
now "a folder that was taken over is not closed" is_closed
right "a state_directory is closed, and has one owner"
