#!/bin/bash
# A node boots without the volume of an app, and then with it. What prepare has built on the volume does not count as written,
# and a version that was deployed meanwhile is installed again.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=1
gates
form
reboot_with() {
	blackout 1
	must 0 "$@"
	back 1
	await "the shop does not serve after $*" gives ' 200' ask 1 /
}
mount_volume() { rm -r 1/shop && mv volume 1/shop; }
own=$(printf '%s\n' "path=$d/1/shop" written_files=refuse 'prepare=touch built.css')
version v1
version v2
launch v1
reboot_with mv 1/shop volume
must 0 sv 1 deploy "$d/v2" --soak 0
reboot_with mount_volume
expect "the link" releases/2 readlink 1/shop/current

reboot_with mv 1/shop volume
reboot_with mount_volume
must 0 sv 1 deploy "$d/v1" --soak 0
right "the shop runs and can be deployed after its volume has returned"
