#!/bin/bash
# A launcher dies while its daemon is down. The next daemon must stop the launcher's server before it starts another.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
[program:web]
command=sh -c 'setsid ./bin/web & wait'
ready_check=log:ready
X
bare
must 0 ship 1 v1
soon runs web 1 || untried "web does not run"
server=$(pid_of web)
launcher=$(sv 1 pid shop:web_0)
[ "$launcher" -gt 1 ] || untried "the launcher has the pid '$launcher'"
kill -9 "$(daemon 1)"
wait "$(daemon 1)" 2>/dev/null
kill -9 "$launcher"
form
await "the old server keeps running" dead "$server"
await "no new server starts" runs web 1
once web
right "the old server has ended before the new one began"
