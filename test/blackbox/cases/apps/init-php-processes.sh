#!/bin/bash
# A PHP replica returns after the death of php-fpm or Apache, and finishes its requests when it stops. On a host without
# these servers, the deploy says what to install.
# needs: root curl ip ss unshare php /usr/sbin/apache2 pgrep
cases=$(realpath "$(dirname "$0")/..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
# shellcheck source=test/blackbox/cases/php.bash
. "$cases/php.bash"
nodes=1
put public/index.php '<?php echo "front";'
put public/slow.php "<?php touch('$d/flags/begun'); while (!file_exists('$d/flags/end')) usleep(50000); echo 'done';"
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
launch shop
replica() { sv 1 apps -o json | jq -r ".[0].programs[0].replicas[0].$1"; }
is_replaced() { [[ $(replica state) = RUNNING && $(replica pid) != "$1" ]]; }

for server in php-fpm apache2; do
	script=$(replica pid)
	kill -9 "$(pgrep -P "$script" "$server")" || wrong "the replica has no $server"
	await "the replica does not return after the death of $server" is_replaced "$script"
	expect "the front page after the death of $server" '^front 200' ask 1 /
	await "the log does not name $server" logged "${server/apache2/Apache} has exited"
done

# This request bypasses the ingress, which would delay the stop signal.
web=$(replica port)
behind get "$web" /slow.php
await "the request does not arrive" test -e flags/begun
sv 1 stop shop:web >/dev/null &
stopper=$!
await "the stop does not close the port" not listens "$web"
touch flags/end
joined 0
[ "$said" = 'done' ] || wrong "the stop has cut a request: $said"
wait $stopper
await "a server outlives the stop" not pgrep 'php-fpm|apache2'

# The case has its own mounts and processes.
for server in /usr/sbin/php-fpm* /usr/sbin/apache2; do mount --bind /dev/null "$server" || untried "mount is refused"; done
sed -i -e 's/app:shop/app:other/' -e "s/$shop/other.example.test/" -e '$a startretries=0' shop/supvisors.conf
must 1 ship 1 shop
grep -q 'apt install php-fpm apache2-bin' <<<"$said" || wrong "the deploy does not say what to install: $said"
right "both servers are supervised as one"
