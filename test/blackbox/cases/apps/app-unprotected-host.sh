#!/bin/bash
# doctor warns about an app that runs as the user of the daemon, as soon as that app has an operator.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<<$'[app:shop]\n[program:web]\ncommand=./bin/web'
warns() { grep -q 'do not protect' <<<"$(sv 1 doctor)"; }
bare
must 0 ship 1 v1 --soak 0
must 0 sv 1 token create blog --role operate --programs 'blog:*'
! warns || wrong "doctor warns although only admins may deploy the app"
must 0 sv 1 token create ci --role operate --programs 'shop:*'
await "doctor does not warn" warns
right "doctor says when the limits of an operator do not protect the host"
