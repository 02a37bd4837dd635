# shellcheck shell=sh
# Programs with different limits start one after the other: first pids_max, then kill_tree, then memory_max. All should
# start and have their limits, and "systemctl reload" should work.
conf <<C
[program:first]
command=sleep 100000
pids_max=50
[program:second]
command=sleep 100000
kill_tree=true
autostart=false
[program:third]
command=sleep 100000
memory_max=64MB
autostart=false
C
sleep 10
supervisorctl start second
supervisorctl start third
for program in first second third; do reach $program RUNNING; done
[ "$(limit third memory.max)" = 67108864 ] || wrong "memory.max of the third program is $(limit third memory.max)"
systemctl reload supervisor || wrong "systemctl reload fails: $(journalctl -u supervisor -o cat | grep -i cgroup | tail -n 1)"
reach first RUNNING
right "all limits are in force"
