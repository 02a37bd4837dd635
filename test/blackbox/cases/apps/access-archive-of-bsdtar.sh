#!/bin/bash
# bsdtar, the tar of macOS, pads what it writes to a pipe with zeros, to 10,240 bytes. deploy must take that.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
printf '%s\n' '[app:shop]' '[program:web]' 'command=./bin/web' | app v1
bare
tar czf v1.tgz -C v1 .
truncate -s %10240 v1.tgz
must 0 sv 1 deploy - --soak 1 <v1.tgz
now "the app does not run" runs web 1 v1
right "the archive is deployed"
