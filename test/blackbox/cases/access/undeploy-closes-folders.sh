#!/bin/bash
# Another account gets the ID of an undeployed app. Later the app returns, first with a version that fails.
# A version that drops the data is refused. Snapshots and saves can read a state directory, even a dropped one.
# needs: root unshare setpriv useradd
[ "$INSIDE" ] || INSIDE=1 exec unshare -m --propagation private bash "$0"
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
{ cp -a /etc etc && mount --bind etc /etc && mount -t tmpfs log /var/log && mount -t tmpfs -o mode=755 lib /var/lib; } ||
	skip "needs an /etc of its own"
declare said
nodes=1 drop='' PATH=$PATH:/usr/sbin
for prepare in true false; do
	app $prepare <<X
[app:shop]
path=$d/srv
shell=true
shared=data/
sticky=true
written_files=refuse
prepare=$prepare
[program:web]
state_directory=shop
command=for f in ~ data \$STATE_DIRECTORY; do echo started >>\$f/starts || exit; done; exec ./bin/web
[program:proxy]
user=nobody
command=echo started >>~/starts && exec sleep 1000
X
done
files=({srv/shared/data,srv/home-sv-shop,srv.home-nobody,/var/lib/shop}/starts)
closed_to() {
	local file
	for file in "${files[@]}" srv/logs/web_0-stdout.log; do ! can "$1" cat "$file" || return 1; done
}
bare
must 0 ship 1 true
must 0 sv 1 undeploy shop --yes
uid=$(id -u sv-shop)
userdel -f sv-shop # A process of another case may have the same user ID.
useradd -r -u "$uid" stranger
now "the owner of the former ID reads what the app has left" closed_to stranger
now "the user of a program reads what the app has left" closed_to nobody

cp -a true renamed
sed -i 's/^state_directory=.*/state_directory=store/; s/^shared=.*/shared=files\//' renamed/supvisors.conf
ends_with 1 'shared/data/starts, .*set shared=files/,data/' ship 1 renamed
[[ $said == *'shop/starts, '*'keep state_directory=shop'* ]] || wrong "the state directory is not guarded: $said"

must 1 ship 1 false
await "a failed deploy leaves the folders open" closed_to sv-shop
must 0 ship 1 true
[[ $said != *skipped* ]] || wrong "the deploy takes no snapshot: $said"
for file in "${files[@]}"; do
	[ "$(wc -l <"$file")" = 2 ] || wrong "the app has not got $file back"
done
must 0 can www-data cat srv/current/bin/web

echo page >srv/index.html
must 0 sv 1 undeploy shop --yes
now "a foreign file in the path keeps the data open" closed_to sv-shop
must 0 can www-data cat srv/index.html

sed -i 's/^shared=.*/shared=data\/\ndisposable=\/starts/' renamed/supvisors.conf
must 0 ship 1 renamed
must 0 sv 1 data save shop "$d/shop.tar.gz"
must 0 tar -tf shop.tar.gz state/shop/starts state/store/starts
right "undeploy closes the folders, and the next deploy opens them"
