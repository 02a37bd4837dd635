#!/bin/bash
# A user on Windows writes a backslash in shared. check, deploy and an upload with curl must name it.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
printf '%s\n' '[app:shop]' 'shared=public\uploads/' '[program:web]' 'command=./bin/web' | app v1
bare
warns() { grep -q 'supvisors.conf:2.*shared.*backslash' <<<"$said" || wrong "$1 does not name the backslash: $said"; }
must '0|1' "$SUPERVISORD" check v1
warns check
must 0 ship 1 v1
warns deploy
tar -czf v1.tgz v1
must 0 curl -sS --noproxy '*' -u ops:case-password -T v1.tgz "http://127.0.0.1:$((port + 1))/ops/apps/shop"
warns curl
right "all name the backslash"
