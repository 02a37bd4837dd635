#!/bin/bash
# A monitoring script reads the pid file while the daemon upgrades in place. The process stays the same, so the file
# should never be empty or missing.
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:a]\ncommand=sleep 1000'
up
python3 - "$d/d.pid" >"$d/found" <<'X' &
import sys, time
end, n = time.time() + 9, 0
while time.time() < end:
    try: n += open(sys.argv[1]).read().strip() == ''
    except FileNotFoundError: n += 1
print(n)
X
reader=$!
while kill -0 $reader 2>/dev/null; do ctl upgrade >/dev/null; done
[ "$(cat "$d/found")" = 0 ] && right "the file always has the pid"
wrong "the pid file was empty or missing $(cat "$d/found") times during some upgrades"
