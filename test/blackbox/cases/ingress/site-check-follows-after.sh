#!/bin/bash
# A deploy in maintenance mode only warns. But if the after command ends that mode and the new version gives 500, the
# deploy fails. All nodes report the problem, even after a rollback in maintenance mode, a forced deploy and the loss of
# the Master.
# needs: root curl ip ss unshare
# weight: 6
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
own="after=rm $d/flags/down" version broken sick ready_timeout=10 nodes=n2
version good '' ready_timeout=10 nodes=n2
sed -i "s|^\( *\)if page == 'hold': wait|\1if os.path.exists(D + '/flags/down'): return self.answer(503)\n&|" "$d"/{good,broken}/bin/web
problem='its front page does not serve'
gates "[notify:default]
command=sh -c 'cat >>$d/flags/alerts'"
form
launch good
touch "$d/flags/down"
ends_with 0 'warning: .*status 503 before the command' ship 1 good
ends_with 1 'version 3 of shop is in use, but the site does not serve.*status 500' ship 1 broken
ends_with 2 "$problem" sv 1 doctor
ends_with 1 degraded sv 2 apps shop
await "no alert names the page" grep -qs "$problem" "$d/flags/alerts"

touch "$d/flags/down"
ends_with 0 'warning: .*status 503 before the command' sv 1 rollback shop
must 0 ship 1 good --soak 0
power_cut 1
await "the problem has ended with its node" doctor_names 2 "$problem"
rm "$d/flags/down"
await "the problem outlasts the bad page" not doctor_names 2 "$problem"
right "the problem stands until the page serves"
