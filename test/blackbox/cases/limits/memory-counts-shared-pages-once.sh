#!/bin/bash
# A server loads 40 MB and forks four workers that only read it, so a limit of 120 MB should leave it alone. The child of
# another program exceeds memory_max on a host without cgroups. That program should be restarted with its child, also
# after an upgrade in place.
# needs: root unshare
. "$(dirname "$0")/../lib.bash"
unshare -m true || skip "needs the right to create namespaces"
cat >"$d/server.py" <<'X'
import os, time
model = b"x" * (40 << 20)
for _ in range(4):
    if os.fork() == 0:
        break
else:
    open("forked", "w")
time.sleep(1000)
X
cat >"$d/leak.py" <<'X'
import os, time
while not os.path.exists("grow"):
    time.sleep(0.05)
os.remove("grow")
print(os.getpid(), file=open("leaker", "w"), flush=True)
leak = b"x" * (60 << 20)
time.sleep(1000)
X
conf <<X
[inet_http_server]
port=127.0.0.1:41377
[rpcinterface:supvisors]
supvisors_list=127.0.0.1
stats_collecting_period=1
[program:server]
command=python3 server.py
directory=$d
startsecs=0
memory_restart=120MB
[program:leak]
command=sh -c 'python3 leak.py; true'
directory=$d
startsecs=0
memory_max=50MB
X
unshare -m sh -c 'mount -t tmpfs none /sys/fs/cgroup; exec "$1" -n -c "$2"' - "$SUPERVISORD" "$d/s.conf" >>"$d/out" 2>&1 &
daemons+=($!)
reach leak RUNNING
soon test -e "$d/forked" || untried "the server has not forked"
server=$(ctl pid server)
ctl upgrade || untried "the upgrade has failed"
ctl doctor | grep 'without memory_max' && wrong "doctor says that memory_max is not in force"
touch "$d/grow"
soon grep -q 'restarting leak: memory_max' "$d/d.log" || wrong "memory_max has no effect"
has_ended() { ! kill -0 "$(cat "$d/leaker")" 2>/dev/null; }
soon has_ended || wrong "the child that leaks has outlived the restart"
[ "$(ctl pid server)" = "$server" ] || wrong "the server was restarted: $(grep 'restarting server' "$d/d.log")"
right "the server stays up, and the program above memory_max is restarted"
