#!/bin/busybox sh
# shellcheck shell=dash
# This is process 1 of a virtual machine. It runs the suite, prints its exit status and powers the machine off.
/bin/busybox --install -s /bin
mkdir -p /proc /sys /dev /tmp /etc
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs devtmpfs /dev
mount -t tmpfs tmpfs /tmp
echo 'root:x:0:0::/:/bin/sh' >/etc/passwd
echo '127.0.0.1 localhost' >/etc/hosts
hostname localhost
ip link set lo up
uname -srm
PATH=/bin PROGRAMS=/bin /bin/suite -test.v -test.timeout=20m -vm
echo "suite exit status: $?"
poweroff -f
