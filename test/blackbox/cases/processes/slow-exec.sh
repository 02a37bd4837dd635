#!/bin/bash
# The file of one program is on a network disk that does not answer (here fanotify delays it). The daemon should go on
# with the other programs: restart one that ends, and start one at a user's request. Supervisor 4.2.5 does so.
. "$(dirname "$0")/../lib.bash"
cp "$(command -v sleep)" "$d/slow"
conf <<X
[program:slow]
command=$d/slow 1000
autostart=false
[program:other]
command=sleep 1000
startsecs=0
autorestart=true
[program:third]
command=sleep 1000
autostart=false
startsecs=0
X
up
reach other RUNNING
python3 - "$d/slow" >"$d/held" <<'X' &
import ctypes, os, sys, time
libc = ctypes.CDLL(None, use_errno=True)
libc.fanotify_mark.argtypes = [ctypes.c_int, ctypes.c_uint, ctypes.c_uint64, ctypes.c_int, ctypes.c_char_p]
fd = libc.fanotify_init(5, os.O_RDONLY)  # permission events
print('no' if fd < 0 or libc.fanotify_mark(fd, 1, 0x40000, -100, sys.argv[1].encode()) < 0 else 'yes', flush=True); time.sleep(100)
X
soon test -s "$d/held"
[ "$(cat "$d/held")" = yes ] || skip "needs root and fanotify"
old=$(ctl pid other)
ctl start slow >/dev/null &
sleep 1
kill -9 "$old"
sleep 1
timeout 8 "$SUPERVISORCTL" -c "$d/s.conf" start third >/dev/null 2>&1 || bad="\"start third\" has no answer"
restarted() { new=$(timeout 8 "$SUPERVISORCTL" -c "$d/s.conf" pid other) && [[ $new =~ ^[1-9] && $new != "$old" ]]; }
soon 8 restarted || bad+="${bad:+, and }other was killed and is not restarted"
[ -z "$bad" ] && right "the other programs go on"
wrong "one file does not answer: $bad"
