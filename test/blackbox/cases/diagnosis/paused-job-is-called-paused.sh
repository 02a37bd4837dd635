#!/bin/bash
# A user pauses two jobs. On a terminal, the views must call them paused. In a pipe, status keeps Supervisor's words.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
members <<X
[program:sweep]
command=true
schedule=@every 100d
[program:report]
command=true
schedule=@every 100d
replicas=1
X
form
# shellcheck disable=SC2086 # The login has several words.
view() { on_terminal "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" $as "$@"; }
says() { view "${@:2}" | grep -q "$1"; }
await "the job is not scheduled" says 'report.*scheduled' apps
says paused status && wrong "an active job is called paused: $(view status)"
must 0 sv 1 stop sweep report
for command in 'status sweep' 'apps report' 'why sweep' 'why report:report_0'; do
	read -ra words <<<"$command"
	soon says paused "${words[@]}" || wrong "$command says: $(view "${words[@]}")"
done
sv 1 status | grep paused && wrong "the output for scripts has changed"
right "the jobs are called paused"
