#!/bin/bash
# process-compose kills a process whose shutdown command fails, also without timeout_seconds. So must the daemon.
. "$(dirname "$0")/../lib.bash"
cat >"$d/process-compose.yaml" <<X
processes:
  web:
    command: "trap '' TERM; touch $d/ready; exec sleep 1000"
    shutdown: {command: "false"}
X
"$SUPERVISORD" import "$d/process-compose.yaml" | conf
up
soon test -e "$d/ready" || untried "web is $(state web)"
ctl stop web >/dev/null &
soon is web STOPPED || timed_out "web is $(state web) after its shutdown command has failed"
right "the program has stopped"
