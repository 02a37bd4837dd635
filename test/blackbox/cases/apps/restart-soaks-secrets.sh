#!/bin/bash
# Two workers load for a while before they log in to their queue, and the password is mistyped. The restart halts after
# the first worker, and doctor names the secret until it is corrected.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
app v1 < <(printf '%s\n' '[app:shop]' soak=60 '[program:worker]' command=./bin/worker replicas=2 'ready_check=log:^loading')
script v1/bin/worker "echo loading; [ \$QUEUE_PASSWORD = mistyped ] || exec ./bin/web; sleep 3; echo login refused >&2; exit 1"
names_secret() { grep -q 'QUEUE_PASSWORD, and the next start will use it' <<<"$(sv 1 doctor)"; }
must 0 sv 1 secret set shop QUEUE_PASSWORD <<<right-one
must 0 ship 1 v1
await "the workers do not run" runs worker 2

must 0 sv 1 secret set shop QUEUE_PASSWORD <<<mistyped
ends_with 1 'not restarted' sv 1 restart --rolling shop
[ -n "$(live worker)" ] || wrong "the restart has left no worker that works"
await "doctor does not name the secret" names_secret

must 0 sv 1 secret set shop QUEUE_PASSWORD <<<right-two
await "the problem outlasts the correction" eval '! names_secret'
right "the restart halts, and one worker keeps working"
