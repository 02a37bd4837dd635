# shellcheck shell=sh
# A program has pids_max and no other limit. It should start, and have the limit.
conf <<C
[program:web]
command=sleep 100000
pids_max=50
C
reach web RUNNING
[ "$(limit web pids.max)" = 50 ] && right "web runs with pids.max=50"
wrong "web runs, and pids.max is $(limit web pids.max)"
