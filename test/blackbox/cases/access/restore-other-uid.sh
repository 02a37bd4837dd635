#!/bin/bash
# A server is restored on a host where shop's account gets another ID. Like a Ruby app, shop needs files in its HOME.
# needs: root unshare setpriv useradd
[ "$INSIDE" ] || INSIDE=1 exec unshare -m --propagation private bash "$0"
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
{ cp -a /etc etc && mount --bind etc /etc && mount -t tmpfs log /var/log && mount -t tmpfs -o mode=755 lib /var/lib; } ||
	skip "needs an /etc of its own"
nodes=1 drop='' PATH=$PATH:/usr/sbin
app shop <<X
[app:shop]
path=$d/srv/shop
shell=true
prepare=mkdir -p ~/gems && echo secret >~/gems/token && ln -s ~/gems gems
[program:web]
command=test -r gems/token && exec ./bin/web
X
bare
must 0 ship 1 shop
must 0 sock 1 backup "$d/node.tgz"
tar cf srv.tar srv
kill "$(daemon 1)"
wait "$(daemon 1)"

uid=$(id -u sv-shop)
rm -r srv 1/d.state
userdel -f sv-shop # A process of another case may have the same user ID.
useradd -r -u "$uid" stranger
must 0 "$SUPERVISORD" restore -c "$d/1/s.conf" "$d/node.tgz"
tar xf srv.tar
form
await "shop does not run after the restore" runs web 1
must 0 can sv-shop cat srv/shop/home-sv-shop/gems/token
! can stranger cat srv/shop/home-sv-shop/gems/token || wrong "the owner of the former ID reads the HOME of shop"
right "shop runs, and its HOME is its own"
