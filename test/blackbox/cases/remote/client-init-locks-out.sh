#!/bin/bash
# A script runs cluster init, starts the daemon and calls join-token. [supervisorctl] names the port, which now asks for a token.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
url=http://127.0.0.1:29901
host 1
own 1 "[inet_http_server]" "port=${url#http://}"
sed -i "s|^serverurl=.*|serverurl=$url|" "$d/1/s.conf"
said=$("$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes 2>&1) || untried "$(last "$said" 2)"
start 1
soon me -s "unix://$d/1/s.sock" pid || untried "the node does not start"
said=$(on 1 join-token)
[ -n "$(string svj "$said")" ] || wrong "join-token on the same host says: $(last "$said")"
on 1 -s "$url" pid && wrong "the client ignores -s"
SUPVISORS_TOKEN=svt_wrong on 1 pid && wrong "the client ignores its token"
right "the host's own client still works"
