#!/bin/bash
# A user puts nginx in front, with the two blocks of docs/apps/domains.md. Only the name and the certificate's folder differ.
# Visitors cannot choose their address or scheme, and WebSockets, events and large uploads work.
# needs: root curl openssl jq ss /usr/sbin/nginx
page=$(realpath "$(dirname "$0")/../../../../docs/apps/domains.md")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
# block FIRST: the code block that begins with this line, in the page's section on proxies.
block() { sed -n '/^## Behind a proxy/,/^## /p' "$page" | sed -n "/^$1\$/,/^\`\`\`/p" | sed '$d'; }
domain=$shop version v1
selfmade shop "DNS:$shop"
block '\[ingress\]' | member 1
form
launch v1
start_nginx 443 < <(block 'server {' | sed "s|/etc/ssl/|$d/|; s/shop.example.com/$shop/")
web_port() { echo 80; }
secure() { curl -s -m 60 --cacert shop.crt --connect-to ::127.0.0.1:443 "${@:2}" "https://$shop$1"; }
sees='.host, ."x-forwarded-for", ."x-forwarded-proto"'
spoofed=(--interface 127.0.0.7 -H 'X-Forwarded-For: 10.0.0.1')
expect "a visitor over HTTP" "^$shop 127.0.0.7 http" echoed "$sees" ask 1 /echo "${spoofed[@]}" -H 'X-Forwarded-Proto: https'
expect "a visitor over HTTPS" "^$shop 127.0.0.7 https" echoed "$sees" secure /echo "${spoofed[@]}" -H 'X-Forwarded-Proto: http'
head -c 20M /dev/urandom >big
expect "an upload of 20 MiB" "$(sha256sum big | cut -c1-64)" echoed .sum secure /echo --data-binary @big
secure /stream/s -N >stream &
await "an event is held back" grep -q first stream
websocket 1
right "the visitor's own address and scheme, an upload, events and a WebSocket"
