#!/bin/bash
# A deploy that changes only the code arrives while a scheduled job runs. The run must finish. CONTROL: no deploy.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
for v in v1 v2; do
	app $v <<-X
		[app:shop]
		[program:web]
		command=./bin/web
		[program:billing]
		command=sh -c 'echo begun >>$d/flags/run; until test -e $d/flags/end; do sleep 0.1; done; echo finished >>$d/flags/run'
		schedule=0 3 29 2 *
	X
done
must 0 ship 1 v1
must 0 sv 1 start shop:billing
soon grep -q begun "$d/flags/run" || untried "the job does not begin"
[ -n "$CONTROL" ] || must 0 ship 1 v2
touch "$d/flags/end"
soon grep -q finished "$d/flags/run" || wrong "deploy ended with 0 and killed the running job; doctor says: $(sv 1 doctor | head -n 1)"
[ "$(grep -c begun "$d/flags/run")" = 1 ] || wrong "the run was killed and repeated"
right "the run has finished"
