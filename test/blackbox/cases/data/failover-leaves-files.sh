#!/bin/bash
# With written_files=warn, an app fails over without its plain files. A problem names their node while it is down, and
# after its return. A move to that node names the data that it sets aside there, and restoring it ends the problem.
# weight: 3
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
gates
form
own=shared=pages/
version v1
script v1/bin/start 'date >"pages/of-$CASE_NODE" && exec ./bin/web'
sed -i 's|^command=./bin/web|command=./bin/start|' v1/supvisors.conf
launch v1
home=$(place)
away=$(other "$home")
problem="without the files that it has written on n$home"
now "doctor reports files that the app has" not doctor_names 1 'without the files'
pid=$(daemon "$home")
kill "$pid"
wait "$pid"
await "no problem names the node that is down" doctor_names "$away" "$problem"
back "$home"
await "no problem names the files" doctor_names "$away" "$problem: "
await "the app does not run" on web "n$away"
is_moved() { said=$(sv 1 data move shop "n$home" 2>&1); }
await "the app does not move back" is_moved
said=$(grep -A 1 "on n$home is set aside in" <<<"$said") || wrong "the move does not name the data on its target"
must 0 sv 1 data restore shop --from "$(advised_state)" --yes
await "the problem stays" not doctor_names 1 'without the files'
right "a problem names the files until they are back"
