#!/bin/bash
# docs/cluster/access.md: operate may start, stop, restart and signal; running any command takes an admin and an option. A
# token for one program must not make that program run a command of its choice by extra arguments. CONTROL=1 gives the
# token the role read.
. "$(dirname "$0")/../lib.bash"
port=33240 nodes=1 login=$'username=ops\npassword=secret' as='-u ops -p secret'
node 1 <<X
[program:cleanup]
command=find $d/1 -maxdepth 0
autostart=false
autorestart=false
startsecs=0
X
cluster
token=$(at 1 token create ci --role "$([ "$CONTROL" ] && echo read || echo operate)" --programs cleanup)
as="-u token -p $token" at 1 start_args cleanup -fprint "$d/ran" >/dev/null
soon 4 test -e "$d/ran" && wrong "the token has run a command of its choice as $(stat -c %U "$d/ran")"
right "the command of the token has not run"
