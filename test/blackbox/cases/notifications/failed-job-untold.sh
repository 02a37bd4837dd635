#!/bin/bash
# A job with a schedule fails at each run. It is never FATAL and never flaps. A [notify:x] with the default occasions
# must tell of it.
# CONTROL=1 adds when=exited.
. "$(dirname "$0")/../lib.bash"
receiver 31179
conf <<X
[program:backup]
command=sh -c "echo disk is full >&2; exit 1"
schedule=*/4 * * * * *
[notify:ops]
url=http://127.0.0.1:31179/
gather=1
${CONTROL:+when=exited}
X
up
reach backup EXITED
soon grep -q backup "$d/told" || wrong "the job has failed again and again, and nobody was told; doctor says: $(ctl doctor | head -n 1)"
right "told: $(head -n 1 "$d/told")"
