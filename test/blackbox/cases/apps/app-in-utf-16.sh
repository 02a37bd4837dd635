#!/bin/bash
# Notepad has saved an app file with a domain, and its environment file, in UTF-16. The app should run like any other.
# Without the byte-order mark, a deploy should name the file, the line and the remedy.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
[program:web]
command=/bin/sh -c 'echo "\$GREETING" >$d/flags/seen; exec ./bin/web listen=%(port)d'
domain=http://shop.test
env_files=%(here)s/web.env
X
mv v1/supvisors.conf plain.conf
iconv -f UTF-8 -t UTF-16 plain.conf >v1/supvisors.conf
printf 'GREETING=příliš\r\n' | iconv -f UTF-8 -t UTF-16 >v1/web.env
members <<X
[ingress]
http=127.0.0.1:$((port + 10))
https=none
acme=none
X
form
must 0 ship 1 v1
now "the program gets $(cat flags/seen)" grep -qx příliš flags/seen
await "the domain has no effect" curl -sf --noproxy '*' -m 10 -H 'Host: shop.test' "http://127.0.0.1:$((port + 10))/"

iconv -f UTF-8 -t UTF-16LE plain.conf >v1/supvisors.conf
must 1 ship 1 v1
[[ $said =~ supvisors.conf:1:.*zero\ byte.*save\ the\ file\ as\ UTF-8 ]] || wrong "the refusal is: $said"
right "an app in UTF-16 runs, and a file without the mark is refused"
