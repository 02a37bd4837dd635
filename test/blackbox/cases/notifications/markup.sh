#!/bin/bash
# Someone tries to log in as "<!channel>", and [notify:slack] has when=refused. Slack reads this text as "notify all
# members", so the name must not reach it unescaped.
# needs: curl
. "$(dirname "$0")/../lib.bash"
receiver 41514
conf <<'X'
[inet_http_server]
port=127.0.0.1:41515
username=ops
password=secret
[notify:slack]
url=http://127.0.0.1:41514/services/hook
when=refused
gather=0
X
up
curl -s -o /dev/null -u '<!channel>:x' http://127.0.0.1:41515/supervisor/getState
soon test -s "$d/told" || timed_out "the receiver got no message about the refused login"
grep -q '<!channel>' "$d/told" && wrong "Slack gets: $(head -n 1 "$d/told")"
right "Slack gets: $(head -n 1 "$d/told")"
