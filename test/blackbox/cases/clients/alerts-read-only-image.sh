#!/bin/bash
# A healthy host has a read-only image mounted, as for each snap. Such an image is always full, but none of the shipped
# alert rules fires. A full disk still raises its alert, even if the daemon sees it through a read-only mount.
# needs: root unshare curl promtool mksquashfs mkfs.ext4
[ -n "$HAS_OWN_MOUNTS" ] || HAS_OWN_MOUNTS=1 exec unshare --mount "$0"
alerts=$(realpath "$(dirname "$0")/../../../../examples/observability/alerts.yml")
. "$(dirname "$0")/../lib.bash"
cd "$d" || exit 1
mount -t tmpfs tmpfs /mnt
mkdir /mnt/{image,disk}
mksquashfs "$alerts" image -quiet -no-progress
mkfs.ext4 -q disk 4M
mount -o loop,ro image /mnt/image || skip "needs loop devices and squashfs"
mount -o loop disk /mnt/disk || skip "needs loop devices and ext4"
head -c 4M /dev/zero >/mnt/disk/data 2>/dev/null
mount -o remount,bind,ro /mnt/disk
port=28820 nodes=1
node 1 stats_collecting_period=1 <<<$'[program:web]\ncommand=sleep 1000\nstartsecs=0'
cluster
scrape() { curl -fs --noproxy '*' -o metrics http://127.0.0.1:28821/metrics && grep -q /mnt/disk metrics; }
soon scrape || wrong "the metrics lack the writable disk"

# Each sample keeps its value for an hour. The machine's own disks are left out, because they may really be full.
cat >test.yml <<X
rule_files: ['$alerts']
tests:
  - interval: 1m
    input_series:
$(sed -E "/^supvisors_/!d; /mountpoint=/{/\/mnt\//!d}; s/(.*) (.*)/      - {series: '\1', values: '\2x60'}/" metrics)
    promql_expr_test:
      - expr: count by (alertname, mountpoint) (ALERTS)
        eval_time: 1h
        exp_samples: [{labels: '{alertname="SupvisorsDiskFull", mountpoint="/mnt/disk"}', value: 1}]
X
promtool test rules test.yml || wrong "the alerts differ"
right "only the full disk raises an alert"
