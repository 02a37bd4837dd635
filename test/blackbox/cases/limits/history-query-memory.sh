#!/bin/bash
# history_maxbytes is raised, and the history has 50 MB. "history --since 2d" is too large for one request, so the daemon
# should refuse it before it takes the memory. CONTROL=1 has 8 MB, whose memory the daemon should return afterwards.
# heavy
. "$(dirname "$0")/../lib.bash"
conf history_maxbytes=400MB <<<$'[program:web]\ncommand=sleep 1000\nstartsecs=0'
up
reach web RUNNING
kill "$pid"
wait "$pid"
python3 - "$d" $((CONTROL ? 8 : 50)) <<'X' || untried "no history was found"
import glob, json, os, sys
first = glob.glob(sys.argv[1] + '/**/process-*.jsonl', recursive=True)[0]
record = {**json.loads(open(first).readlines()[-1]), 'id': 999999999}
line, number, size = json.dumps(record, separators=(',', ':')).replace('999999999', '%d') + '\n', 100, 0
while size < int(sys.argv[2]) << 20:
    with open('%s/process-%012d.jsonl' % (os.path.dirname(first), number), 'w') as f:
        size += f.write(''.join(line % n for n in range(number, number + 20000)))
    number += 20000
X
up
answer=$(ctl history --since 2d | tail -n 1)
megabytes() { awk "/$1/"' { print int($2 / 1024) }' "/proc/$pid/status"; }
is_small() { [ "$(megabytes "$1")" -lt 100 ]; }
((CONTROL)) || is_small VmHWM || wrong "the daemon took $(megabytes VmHWM) MB. The answer: $answer"
soon 15 is_small VmRSS || wrong "15 s after the call, the daemon has $(megabytes VmRSS) MB. The answer: $answer"
right "the daemon took $(megabytes VmHWM) MB, and has $(megabytes VmRSS) MB afterwards"
