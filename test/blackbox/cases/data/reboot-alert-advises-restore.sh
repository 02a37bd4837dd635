#!/bin/bash
# The data node of a sticky app shuts down cleanly for a reboot. That raises no alert yet. doctor says that the app is down,
# but its next step does not replace the data with an old copy. Only the lines that scripts read call the node lost.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
receiver 8099
gates $'[notify:chat]\nurl=http://127.0.0.1:8099/\ngather=1'
form
own=$'shared=data/,uploads/\nsticky=true\ncopy_every=1h' store v1
launch v1
await "no copy is listed" gives 'copy-.*' states 1 copy
home=$(place)
via=$(other "$home")
kill "$(daemon "$home")"
wait "$(daemon "$home")"
next_steps() { on_terminal "$SUPERVISORCTL" -s "unix://$d/$via/s.sock" doctor | grep 'Next:'; }
await "doctor has no safe next step" gives 'Next: .*supervisorctl data shop.*' next_steps
! next_steps | grep -q 'data restore' || wrong "after a clean shutdown, doctor advises: $(next_steps)"
! soon 10 test -s told || wrong "a clean shutdown gives this alert: $(<told)"
ends_with 2 'which was shut down.*Only if.*lose all writes.*data restore shop' sv "$via" doctor
ends_with 0 "data on n$home .lost" sv "$via" data shop
ends_with 1 "data on n$home .lost" sv "$via" apps shop
for command in data apps; do
	ends_with 0 "data on n$home .was shut down" on_terminal "$SUPERVISORCTL" -s "unix://$d/$via/s.sock" $command shop
done
ends_with 1 'which was shut down' ship "$via" v1
right "the alert leads to a command that changes nothing"
