#!/usr/bin/env -S python3 -B
"""n2 loses its power during a restart that was sent through n1. The command should end, with an unknown result."""
# weight: 2

from concurrent import futures
from pathlib import Path

from hosts import EXIT_TIMED_OUT, FOLDER, cluster, right, wait, wrong

a, b = cluster(2)
Path(b.disk, "lib/etc/conf.d/slow.conf").write_text(f"""[program:slow]
command=sh -c "trap 'touch {FOLDER}/stopping' TERM; touch {FOLDER}/ready; while :; do sleep 0.2; done"
startsecs=0
stopwaitsecs=600
""")
b.must("update")
wait(Path(FOLDER, "ready").exists, "the program to start")

with futures.ThreadPoolExecutor(1) as pool:
    restart = pool.submit(a.ctl, "restart slow --nodes n2")
    wait(Path(FOLDER, "stopping").exists, "the stop to begin")
    b.off()
status, text = restart.result()
if status in (0, EXIT_TIMED_OUT) or "result is unknown" not in text or "n2" not in text or "<class" in text:
    wrong(f"the restart ended with status {status}: {text}")
right(text.strip())
