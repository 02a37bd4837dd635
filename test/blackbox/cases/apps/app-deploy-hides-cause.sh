#!/bin/bash
# A server prints three more lines after its exception, as gunicorn does. The failed deploy must show the exception.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
printf '%s\n' '[app:shop]' '[program:web]' command=./bin/start 'ready_check=log:^ready' | app v1
more='echo "[INFO] worker ends"; echo "[INFO] master ends"; echo "[INFO] a worker did not boot";'
script v1/bin/start "exec >&2; echo \"ModuleNotFoundError: No module named 'stripe'\"; $more exit 3"
bare
must 1 ship 1 v1
grep -q ModuleNotFoundError <<<"$said" || wrong "the deploy does not show the exception, only: $(grep -m 1 INFO <<<"$said" | xargs)"
right "the deploy shows the exception"
