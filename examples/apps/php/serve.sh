#!/bin/bash
# php-fpm does not speak HTTP, so each replica pairs it with an nginx. If either exits, the replica restarts.
set -e
mkdir -p "tmp/$PORT"
sed "s/@PORT@/$PORT/g" nginx.conf >"tmp/$PORT/nginx.conf"
/usr/sbin/php-fpm8.2 --nodaemonize --prefix "$PWD" --fpm-config php-fpm.conf &
/usr/sbin/nginx -e stderr -p "$PWD" -c "tmp/$PORT/nginx.conf" &
wait -n
exit 1
