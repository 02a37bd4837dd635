#!/bin/bash
# A template takes over a file that the app has written, and a rollback removes one that it has edited. Both contents must survive.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
conf=$'[app:shop]\nshared=data/\n[program:web]'
template=$'[template:settings]\nsource=settings.tmpl\ntarget=%(shared)s/data'
printf '%s\n' "$conf" 'command=./bin/web' | app v1
printf '%s\n' "$conf" 'command=./bin/web' "$template/settings" | app v2
printf '%s\n' "$conf" 'command=sh -c "echo edited >data/other && false"' 'startretries=0' "$template/other" | app v3
echo generated | tee v2/settings.tmpl >v3/settings.tmpl
is_kept() { grep -rqsx "$1" "$d"/1/*.state/replaced-targets/shop; }
bare
must 0 ship 1 v1
must 0 sv 1 run shop -- sh -c 'echo written >data/settings'
must 0 ship 1 v2
is_kept written || wrong "the template has destroyed what the app wrote"
must 1 ship 1 v3
is_kept edited || wrong "the rollback has destroyed what the app wrote"
echo changed >v2/settings.tmpl
must 0 ship 1 v2
! is_kept generated || wrong "the daemon keeps copies of its own output"
right "what the app wrote is set aside"
