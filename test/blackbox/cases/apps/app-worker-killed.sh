#!/bin/bash
# A deploy names each worker that needed SIGKILL: one that it replaces, and one that it removes, whose launcher exits at once.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
app v1 <<X
[app:shop]
[program-default]
ready_check=log:ready
stopwaitsecs=1
[program:worker]
command=./bin/web linger=1000
[program:mail]
command=sh -c './bin/web linger=1000 & wait'
X
app v2 <<<$'[app:shop]\n[program:worker]\ncommand=./bin/web\nready_check=log:ready'
bare
must 0 ship 1 v1
must 0 ship 1 v2
for name in worker_0 mail_0; do
	grep -q "shop:$name .*SIGKILL" <<<"$said" || wrong "the deploy does not say that it has killed $name: $said"
done
now "the removed worker still runs" named mail ""
must 0 ship 1 v1
! grep -q SIGKILL <<<"$said" || wrong "a deploy that has killed nothing says: $said"
right "the deploy names the workers that it has killed"
