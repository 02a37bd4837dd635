#!/bin/bash
# Node.js, gunicorn and php-fpm print the cause of a failed start some lines before their last. The deploy must show it.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
[program:web]
command=./bin/start
ready_check=log:ready
X
script v1/bin/start "exec >&2; echo 'Error: Cannot find module stripe';  seq -f '    at frame %g' 12; echo; echo Node.js v20; exit 1"
bare
must 1 ship 1 v1
grep -q 'Cannot find module' <<<"$said" || wrong "the deploy hides the cause, and shows only: $(grep -m 1 Node.js <<<"$said" | xargs)"
right "the deploy shows the cause"
