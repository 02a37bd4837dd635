#!/bin/bash
# The checks of a program see its private /tmp (docs/programs/sandbox.md). So does a check of a Unix socket there, also after
# an upgrade in place.
# needs: root
. "$(dirname "$0")/../lib.bash"
unshare -m true 2>/dev/null || skip "needs mount namespaces"
socket=/tmp/case-$$.sock
conf <<X
[program:web]
command=/usr/bin/env python3 -c "import socket; s = socket.socket(socket.AF_UNIX); s.bind('$socket'); s.listen(); [s.accept()[0].close() for _ in range(999)]"
private_tmp=true
ready_check=unix://$socket
alive_check=unix://$socket
alive_period=1
alive_failures=1
X
up
soon is web RUNNING || timed_out "the program listens, but: $(ctl status web | tr -s " ")"
before=$(ctl pid web)
said=$(ctl upgrade) || untried "$said"
changed() { [ "$(ctl pid web)" != "$before" ]; }
soon 3 changed && wrong "the alive check fails after the upgrade: $(ctl why web | head -n 3)"
right "the program is ready, and stays alive"
