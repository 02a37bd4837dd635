#!/bin/bash
# An app without user gets an account, and only its static files are open to others. The case has its own /etc.
# needs: root unshare setpriv useradd nginx curl
[ "$INSIDE" ] || INSIDE=1 exec unshare -m --propagation private bash "$0"
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
{ cp -a /etc etc && mount --bind etc /etc && mount -t tmpfs log /var/log; } || skip "needs an /etc of its own"
nodes=1 drop='' PATH=$PATH:/usr/sbin
version() {
	printf '%s\n' '[app:shop]' "$2" "path=$d/srv" shared=media/,.env env_files=.env prepare=true \
		'[program:web]' command=./bin/web '[program:open]' command=./bin/web log_mode=0644 | app "$1"
	echo KEY=1 >"$1/.env"
	echo style >"$1/site.css"
	chmod 666 "$1/site.css"
}
refused() {
	must 1 ship 1 own
	grep -q "$1" <<<"$said" || wrong "the refusal does not say '$1': $said"
}
works_as() {
	await "the app does not run as $1" all_have web uid "$(id -u "$1")"
	# shellcheck disable=SC2016 # The command expands HOME.
	await "$1 cannot use its data" sv 1 run shop -- sh -c 'echo photo >media/a && touch "$HOME/x" && cat .env ../../logs/*' </dev/null >/dev/null
}
version own
version common user=www-data
bare

useradd -r sv-shop
refused "not created for this app"
userdel -f sv-shop # A process of another case may have the same user ID.
mount -o remount,bind,ro /etc
refused "read-only.*useradd"
mount -o remount,bind,rw /etc
must 3 ship 1 own --plan
must 0 "$SUPERVISORD" check own
! grep -q ^sv-shop: /etc/passwd || wrong "--plan or check has created the account"

must 0 ship 1 common
works_as www-data
as="-u token -p $(sv 1 token create ci --role operate --programs 'shop:*')" refused "only an admin"
must 0 ship 1 own
works_as sv-shop
for file in current/supvisors.conf current/.env logs/web_0-stdout.log; do
	! can www-data cat "srv/$file" || wrong "the former user reads $file"
done
! can nobody ls srv/shared || wrong "another user reads shared/"
! can nobody test -w srv/current/site.css || wrong "another user can change the code"
can nobody cat srv/logs/open_0-stdout.log || wrong "log_mode has no effect"

cat >nginx.conf <<E
user www-data; daemon off; pid nginx.pid; events {}
http {
	$(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
	access_log off; server { listen unix:$d/web.sock; root $d/srv/current; }
}
E
nginx -e stderr -p "$d" -c nginx.conf >nginx.out 2>&1 &
server=$!
for file in site.css media/a; do
	await "nginx cannot serve $file" curl -sf --noproxy '*' -o /dev/null --unix-socket web.sock "http://localhost/$file"
done
kill $server

must 0 sv 1 rollback shop
works_as www-data
must 0 sv 1 undeploy shop --yes
uid=$(id -u sv-shop) || wrong "undeploy has removed the account"
must 0 ship 1 own
works_as sv-shop

# The files are restored on a host where another account has the app's former ID. Two scripts stand in for its BusyBox.
kill "$(daemon 1)"
wait "$(daemon 1)"
userdel -f sv-shop
useradd -r -u "$uid" stranger
cp "$(command -v useradd)" real-useradd
mount --bind /dev/null "$(command -v useradd)"
script bin/addgroup "exec groupadd -r \"\$2\""
script bin/adduser "while getopts SDHh:s:g:G: o; do eval \$o='\$OPTARG'; done; shift \$((OPTIND - 1))
exec $d/real-useradd -r -d \$h -s \$s -c \"\$g\" -g \$G \$1"
form
await "the account is not created again" grep -q ^sv-shop: /etc/passwd
works_as sv-shop
! can stranger cat srv/current/supvisors.conf || wrong "the owner of the former ID reads the app's file"
right "the app has its own account, and its data follows a change of the user"
