#!/bin/bash
# A user follows the log of a busy program, while the log rotates, the program is restarted and the daemon is upgraded.
# Neither "logs -f" nor the files should miss or repeat a line.
# race
. "$(dirname "$0")/../lib.bash"
# After a restart, the program continues counting where it stopped.
cat >"$d/count.py" <<'X'
import os, pathlib, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
count = pathlib.Path(sys.argv[1])
n = int(count.read_text())
while not signal.sigtimedwait([signal.SIGTERM], 0.002):
    n += 1
    os.write(1, b"line %d\n" % n)
count.write_text(str(n))
X
echo 0 >"$d/count"
conf <<X
[program:count]
command=python3 $d/count.py $d/count
startsecs=0
stdout_logfile=$d/count.log
stdout_logfile_maxbytes=2KB
stdout_logfile_backups=1000
X
up
reach count RUNNING
"$SUPERVISORCTL" -c "$d/s.conf" logs -f -n 100000 count >"$d/followed" 2>"$d/errors" &
followed() { grep -o 'line [0-9]*$' "$d/followed"; }
has_followed() { (($(followed | wc -l) >= $1)); }
# Each step waits for more lines than a file holds.
for step in pid "restart count" upgrade "restart count"; do
	# shellcheck disable=SC2086 # A step has several words.
	ends_with 0 . ctl $step
	soon has_followed $(($(cat "$d"/count.log* | wc -l) + 300)) || wrong "logs -f stands still after '$step': $(<"$d/errors")"
done
ends_with 0 stopped ctl stop count
count=$(<"$d/count")
seq -f 'line %.0f' "$count" >"$d/want"
printf '%s\n' "$d"/count.log* | sort -rV | xargs cat | cmp - "$d/want" || wrong "the files differ from the $count lines"
soon grep -q "line $count$" "$d/followed" || wrong "logs -f lacks the last line"
followed | diff - "$d/want" >"$d/diff" || wrong "logs -f differs from the $count lines: $(head -n 5 "$d/diff" | xargs)"
right "logs -f and the files have each of the $count lines once"
