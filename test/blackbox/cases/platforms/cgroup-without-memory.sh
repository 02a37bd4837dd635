#!/bin/bash
# Raspberry Pi OS boots with cgroup_disable=memory. A program has memory_high and pids_max. It should still get the limit
# that the kernel has, and "doctor" and "why" should name the other one. The cgroups are plain files in a mount namespace
# of the daemon.
# needs: root unshare
. "$(dirname "$0")/../lib.bash"
at=$(awk '$3 == "cgroup2" { at = $2 } END { print at }' /proc/self/mounts)
[ -n "$at" ] && unshare -mC true || skip "needs a mount of cgroup2, and the right to create namespaces"
mkdir "$d/cgroup"
touch "$d/cgroup/"{cgroup.procs,cgroup.subtree_control}
echo "cpuset cpu io pids" >"$d/cgroup/cgroup.controllers"
conf <<X
[program:web]
command=sleep 1000
memory_high=40MB
memory_max=50MB
pids_max=20
X
unshare -mC sh -c 'mount --bind "$1/cgroup" "$2" && exec "$3" -n -c "$1/s.conf"' - "$d" "$at" "$SUPERVISORD" >>"$d/out" 2>&1 &
daemons+=($!)
reach web RUNNING
grep -qs '^20' "$d"/cgroup/*/pids.max || wrong "web runs without pids.max, which the system has"
ctl doctor | grep -q 'without memory_high, because' || wrong "doctor says: $(ctl doctor)"
ctl why web | grep -q 'without memory_high, because' || wrong "why says: $(ctl why web)"
grep -q 'WARN programs have no cgroup for memory_max and memory_high: ' "$d/d.log" || wrong "the log says: $(grep WARN "$d/d.log")"
right "web has its pids.max, and doctor, why and the log name memory_high"
