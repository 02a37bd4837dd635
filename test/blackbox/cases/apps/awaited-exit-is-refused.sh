#!/bin/bash
# A service of an app has depends_on=migrate(exited). The deploy is refused before the migration runs. It only warns if
# the service is stopped, or with --force.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app plain <<-X
	[app:shop]
	[program:web]
	command=bin/web
X
app waiting <<-X
	[app:shop]
	[program:migrate]
	command=bin/web job=1
	startsecs=0
	autorestart=false
	[program:web]
	command=bin/web
	depends_on=migrate(exited)
X
advice='web waits for the exit of migrate.*prepare_once in .app:shop'
bare
ends_with 1 "$advice" ship 1 waiting
must 0 ship 1 plain
ends_with 1 "$advice" ship 1 waiting
! seen job || wrong "a refused deploy has run the migration"
ends_with 3 "warning: .*$advice" ship 1 waiting --plan --force
must 0 sv 1 stop shop:web
ends_with 3 "warning: .*$advice" ship 1 waiting --plan
right "only a deploy that must fail is refused"
