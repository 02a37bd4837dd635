#!/bin/bash
# A user restarts a program while its replica has a child, but is still STARTING. The restart should replace that child
# too, because it may have an old secret.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
members <<X
[program:web]
command=$d/probe
replicas=1
startsecs=3
X
form
await "web has no child" runs web 1
before=$(live)
must 0 sv 1 restart web
! kept "$before" || wrong "restart has ended with 0, and the child of web is still the same"
await "web does not run again" runs web 1
right "the restart has replaced the child that was STARTING"
