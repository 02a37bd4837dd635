#!/bin/bash
# The rules start db, then a required migration with wait_exit, then web. The migration fails, so the Master leaves web down.
# A user presses Start on the application's page. The migration fails again, and web must still not start.
# The control stops db first, so that the same button finds a stopped application.
# needs: curl
. "$(dirname "$0")/../lib.bash"
port=41700 nodes=1
rules '<application name="shop"><start_sequence>1</start_sequence><programs>
<program name="db"><start_sequence>1</start_sequence><required>true</required></program>
<program name="migrate"><start_sequence>2</start_sequence><required>true</required><wait_exit>true</wait_exit></program>
<program name="web"><start_sequence>3</start_sequence><required>true</required></program></programs></application>'
node 1 "rules_files=$d/rules.xml" <<X
[group:shop]
programs=db,migrate,web
[program:db]
command=sleep 999
autostart=false
[program:migrate]
command=sh -c 'echo migration-begins >>$d/order && sleep 0.5 && echo migration-fails >>$d/order && exit 1'
autostart=false
autorestart=false
startsecs=0
[program:web]
command=sh -c 'echo web-starts >>$d/order && exec sleep 999'
autostart=false
X
cluster
has_failed() { at 1 sstatus shop:migrate | grep -q EXITED; }
soon has_failed && ! grep -q web "$d/order" || untried "$(xargs <"$d/order")"
[ -z "$CONTROL" ] || at 1 stop_application shop >/dev/null
: >"$d/order"
jobs_api() { curl -s --noproxy '*' -m 20 "$@" "http://127.0.0.1:$((port + 1))/ui/api/jobs"; }
code=$(jobs_api -o "$d/reply" -w '%{http_code}' -H 'Content-Type: application/json' -d '{"action":"start_application","target":"shop"}')
[[ $code == 20? ]] || wrong "the dashboard answers $code $(<"$d/reply")"
outcome() { jobs_api | grep -oE '"state":"(done|failed)"'; }
soon outcome || timed_out "the job does not end"
result=$(outcome)
! grep -q web "$d/order" || wrong "Start ignores wait_exit: $(xargs <"$d/order"); the dashboard reports $result"
grep -q migration-fails "$d/order" && [[ $result == *failed* ]] || wrong "the dashboard reports $result after: $(xargs <"$d/order")"
right "web stays down: $(xargs <"$d/order"); the dashboard reports $result"
