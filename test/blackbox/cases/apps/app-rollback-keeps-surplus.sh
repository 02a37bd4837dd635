#!/bin/bash
# A forced rollback lowers the count, removes a program, and fails. The surplus replica keeps serving. After a scale has
# made it regular, it gets the version in use.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
web() {
	cat <<-X
		[app:shop]
		[program:web]
		command=sh -c 'test ! -e $d/flags/broken-v$1 && exec ./bin/web'
		replicas=$1
		ready_check=log:ready
		startretries=0
	X
}
app v1 < <(web 1)
app v2 <<-X
	$(web 2)
	[program:worker]
	command=sleep 600
X
bare
must 0 ship 1 v1
must 0 ship 1 v2
touch "$d/flags/broken-v1"
must 1 sv 1 rollback shop --force
now "the surplus replica has stopped" named web web_1
sv 1 scale shop:web=2 >/dev/null 2>&1
rm "$d/flags/broken-v1"
sv 1 start shop:web_0 >/dev/null 2>&1
await 60 "the former surplus replica keeps its version" runs web 2 v1
right "the surplus replica has served, and was replaced later"
