#!/bin/bash
# A replica that warms up for 20 s passes a restart, and gets no visitors until then, even with an HTTP ready_check. A
# replica that starts by itself with a bad page is unhealthy, and gets visitors only when no other replica serves well.
# needs: root curl ip ss unshare
# weight: 8
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1 '' replicas=2 'ready_check=http://127.0.0.1:%(port)d/health'
gates "[notify:default]
command=sh -c 'cat >>$d/flags/alerts'"
form
launch v1
traffic 1
from_now_on warm=20 v1
must 0 sv 1 restart shop:web_0
clean "a replica that warms up"
calm

from_now_on sick v1
kill -9 "$(pid_of web_0)"
await "doctor does not name the bad page" doctor_names 1 'gives status 500, while another replica gives status 200'
withheld=$(live web_0)
traffic 1
clean "a replica with a bad page"
calm
! soon 5 test -s flags/alerts || wrong "a replica that may be warming up has caused an alert: $(<flags/alerts)"
await "no alert names the page" grep -q 'gives status 500' flags/alerts
must 0 sv 1 stop shop:web_1
await "the last replica gets no visitors" gives 'web_0 v1 n1 500' ask 1 /
now "the withheld replica was stopped" kept "$withheld"

from_now_on ''
must 0 sv 1 restart shop:web
expect "after the restart" ' 200' ask 1 /
right "visitors got a bad page only when no replica had a good one"
