#!/bin/bash
# A Python program prints lines, and its log stays empty for minutes, because Python buffers 8 KB for a pipe. "supvisors
# check" should name PYTHONUNBUFFERED=1 and "python3 -u".
# Sources: Supervisor/supervisor#227, #893, #1394, 1Panel-dev/1Panel#10655, frappe/pilot#354
. "$(dirname "$0")/../lib.bash"
unset PYTHONUNBUFFERED
printf 'import time\nwhile True:\n    print("test"); time.sleep(0.1)\n' >"$d/app.py"
conf <<X
[program:app]
command=/usr/bin/python3 $d/app.py
stdout_logfile=$d/app.log
X
ends_with 0 'note: .*Python buffers 8 KB of output.*PYTHONUNBUFFERED="1", or run python3 -u' check
right "check says how to turn the buffer off"
