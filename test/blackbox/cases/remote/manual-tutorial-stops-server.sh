#!/bin/bash
# A user has logged in to a server, as in docs/start/first-app.md. Then the user plays docs/programs/configuration.md on the laptop, which ends
# with "supervisorctl shutdown". That must not stop the server, even if it is repeated. CONTROL=1 adds [supervisorctl] to the tutorial's file.
# needs: root unshare ip
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34940
first
running 1
invite 1 admin admin
log_in "$svc"
before=$(untouched)
cat >supervisord.conf <<X
[supervisord]

[inet_http_server]
port=127.0.0.1:9001

[program:hello]
command=sh -c "while date; do sleep 5; done"
${CONTROL:+[supervisorctl]}
X
"$SUPERVISORD" -n >/dev/null &
daemons+=($!)
soon eval 'me -c supervisord.conf status | grep -q "hello  *RUNNING"' || untried "hello does not run"
said=$(me shutdown)
soon not test -e supervisord.pid || wrong "the tutorial's last command has not reached the daemon of ./supervisord.conf: $(last "$said" 2)"
said=$(me shutdown) && wrong "a second shutdown succeeds: $(last "$said" 2)"
said=$(printf 'stop all\nshutdown\ny\n' | me)
grep -q -e --context <<<"$said" || wrong "the interactive shell does not name --context: $(last "$said" 4)"
[ "$(untouched)" = "$before" ] || wrong "a command has reached the server"
right "the server runs on"
