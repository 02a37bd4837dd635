#!/bin/bash
# In a container a program has stdout_logfile=/dev/stdout, and the user runs "supervisorctl tail" and "tail -f". The
# answers should say where the output is, or show it.
# Sources: Supervisor/supervisor#1443, bgruening/docker-galaxy#213
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:web]
command=/bin/sh -c "while :; do echo hello; sleep 0.3; done"
stdout_logfile=/dev/stdout
stdout_logfile_maxbytes=0
X
"$SUPERVISORD" -n -c "$d/s.conf" > >(cat >"$d/out") 2>&1 &
daemons+=($!)
soon grep -q hello "$d/out" || untried "no output"
one=$(ctl_on_terminal tail web | grep . | tail -n 1)
told='stdout_logfile|/dev/stdout|standard output|terminal|hello'
follow "$d/tail" "$told" "$SUPERVISORCTL" -c "$d/s.conf" tail -f web
two=$(grep -v Ctrl-C "$d/tail" | tail -n 1)
grep -qE "$told" <<<"$one" && grep -qE "$told" <<<"$two" && right "$one"
wrong "tail says '$one', and tail -f says '${two##*/}'"
