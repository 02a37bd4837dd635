#!/bin/bash
# With sticky=false, two replicas share a SQLite database on one node. Both doctor and rebalance warn of splitting it.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
must 0 sv 1 drain n2
own=$'shared=data/,uploads/\nsticky=false\nwritten_files=refuse'
store v1 '' replicas=2
launch v1
buy 1 first-1
must 0 sv 1 undrain n2
await "doctor's advice ignores local data" doctor_names 1 'sticky=true; otherwise spread'
ends_with 0 'warning: shop has written the SQLite database .*shop.db on n1' sv 1 rebalance shop
right "doctor and rebalance have warned"
