#!/bin/bash
# A deploy that shares what the last copy lacks ends the warning, long before the next copy is due. Nor does a node that
# returns without its copy wait for the next one.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=$'shared=data/\nsticky=true\ncopy_every=1h\nwritten_files=refuse'
version v1
script v1/bin/start 'date | tee data/a >settings && exec ./bin/web'
sed -i 's|^command=./bin/web|command=./bin/start|' v1/supvisors.conf
launch v1
await "doctor does not name the incomplete copy" doctor_names 1 'copy is incomplete'
sed -i 's|^shared=.*|&,settings|' v1/supvisors.conf
must 0 ship 1 v1
await "the copy stays incomplete" not doctor_names 1 'copy is incomplete'

home=$(place)
holder=$(other "$home")
blackout "$holder"
must 0 find "$d/$holder" -name 'copy-[0-9]*' -prune -exec rm -r {} +
back "$holder"
await "the lost copy is not replaced" gives 'copy-.*' states "$home" copy
right "the dictated line has ended the warning, and the lost copy is replaced"
