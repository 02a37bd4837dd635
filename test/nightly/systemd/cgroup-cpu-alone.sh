# shellcheck shell=sh
# A program has cpu_max and no other limit. It should start, and have the limit.
conf <<C
[program:web]
command=sleep 100000
cpu_max=50%%
C
reach web RUNNING
case $(limit web cpu.max) in max*) wrong "web runs, and has no limit" ;; esac
right "web runs with cpu.max=$(limit web cpu.max)"
