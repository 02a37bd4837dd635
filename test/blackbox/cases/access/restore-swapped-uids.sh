#!/bin/bash
# Two apps find their files with each other's IDs. One has a HOME that an earlier release has named by its ID.
# needs: root unshare setpriv useradd
[ "$INSIDE" ] || INSIDE=1 exec unshare -m --propagation private bash "$0"
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
{ cp -a /etc etc && mount --bind etc /etc && mount -t tmpfs log /var/log && mount -t tmpfs -o mode=755 lib /var/lib; } ||
	skip "needs an /etc of its own"
nodes=1 drop='' PATH=$PATH:/usr/sbin
bare
for name in shop wiki; do
	app $name <<X
[app:$name]
path=$d/srv/$name
shell=true
shared=data/
[program:$name]
state_directory=$name
command=for f in ~ data \$STATE_DIRECTORY; do echo started >>\$f/starts || exit; done; exec ./bin/web each
X
	must 0 ship 1 $name
done
kill "$(daemon 1)"
wait "$(daemon 1)"
home=srv/shop/home-$(id -u sv-shop)
mv srv/shop/home-sv-shop "$home"
sed -i -E '/^sv-(shop|wiki):/{s/shop/@/g; s/wiki/shop/g; s/@/wiki/g}' /etc/passwd /etc/group
form
for name in shop wiki; do
	await "$name does not run" runs $name 1
	left=$(find srv/$name /var/lib/$name ! -user root ! -user sv-$name)
	[ -z "$left" ] || wrong "another app owns $left"
done
[ "$(wc -l <"$home/starts")" = 2 ] || wrong "shop has lost its HOME"
for file in shared/data/starts logs/shop_0-stdout.log current/supvisors.conf; do
	must 0 can sv-shop cat srv/shop/$file
	! can sv-wiki cat srv/shop/$file || wrong "wiki reads $file of shop"
done

chown -R sv-wiki: srv/shop/shared
echo 2 >shop/version
must 0 ship 1 shop
! can sv-wiki ls srv/shop/shared || wrong "a deploy does not repair data that was restored while the daemon ran"
right "each app has its own files"
