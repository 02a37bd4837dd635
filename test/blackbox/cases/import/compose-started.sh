#!/bin/bash
# A process needs a short task to have started, and a database to be ready. It should start although the task has ended
# by then.
. "$(dirname "$0")/../lib.bash"
cat >"$d/process-compose.yaml" <<'X'
processes:
  init: {command: "sleep 0"}
  db: {command: "sleep 1; echo up; sleep 100", ready_log_line: up}
  web:
    command: sleep 100
    depends_on: {db: {condition: process_log_ready}, init: {condition: process_started}}
X
"$SUPERVISORD" import "$d/process-compose.yaml" >"$d/i.conf"
conf <"$d/i.conf"
up
soon is web RUNNING || timed_out "$(ctl status web)"
right "web runs"
