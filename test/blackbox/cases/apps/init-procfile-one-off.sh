#!/bin/bash
# A Procfile has a migration as postdeploy, a task and a clock. With the file of init, the migration runs once, the clock
# runs, and the task runs only with the command that init has printed.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
mkdir -p shop/bin
probe shop/bin/web v1
install -m 666 /dev/null runs
script shop/bin/rails "echo \$1 >>$d/runs"
# shellcheck disable=SC2016 # The shell of the program expands $PORT.
printf '%s\n' 'web: ./bin/web listen=$PORT' 'postdeploy: ./bin/rails db:migrate' 'seed: ./bin/rails db:seed' \
	'clock: ./bin/web' >shop/Procfile
must 0 "$SUPERVISORCTL" init shop
advice=$(sed -n 's/.*To run seed once: supervisorctl //p' <<<"$said")
bare
must 0 ship 1 shop
now "web does not run" runs web 1
now "the clock does not run" runs clock 1
[ "$(xargs <runs)" = db:migrate ] || wrong "the deploy has run: $(xargs <runs)"
must 0 eval "sv 1 $advice </dev/null"
[ "$(xargs <runs)" = 'db:migrate db:seed' ] || wrong "after '$advice', these have run: $(xargs <runs)"
right "the app runs, and the migration and the task ran once"
