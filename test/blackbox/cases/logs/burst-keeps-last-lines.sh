#!/bin/bash
# A program with a non-blocking stdout, as Node has, writes 100 kB at once and exits. It loses what the pipe refuses.
# The burst follows either silence or steady logging.
. "$(dirname "$0")/../lib.bash"
cat >"$d/dump.py" <<'X'
import os, sys, time
os.set_blocking(1, False)
for _ in range(int(sys.argv[1])):
    os.write(1, b"a step\n")
    time.sleep(0.01)
os.write(1, (b"x" * 99 + b"\n") * 1000 + b"the reason\n")
X
conf <<X
[program:dump]
command=python3 $d/dump.py %(process_num)d00
numprocs=2
process_name=%(process_num)d
autorestart=false
startsecs=0
stdout_logfile=$d/%(process_num)d.log
X
up
for n in 0 1; do
	reach dump:$n EXITED 30
	soon grep -q 'the reason' "$d/$n.log" || wrong "the log of dump:$n ends after $(wc -c <"$d/$n.log") bytes"
done
right "both bursts are logged whole"
