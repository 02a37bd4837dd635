#!/bin/bash
# The laptop talks to any node. So a command for one daemon must name it, and then reach that one and no other.
# shellcheck disable=SC2011,SC2012 # These paths have no spaces.
# needs: root unshare ip
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34940
first
more 2 3
invite 1 ann admin
log_in "$svc"
soon status_shows 1 2 3 || timed_out "status does not show the cluster: $(last "$(me status)" 3)"
for n in 1 2 3; do printf '%s\n' "[program:added]" "command=touch $d/$n/added" "startsecs=0" "autorestart=false" >"$d/$n/conf.d/added.conf"; done
before=$(untouched)
for command in shutdown reload upgrade update; do
	said=$(me $command) && wrong "$command without --nodes ends with 0: $(last "$said")"
	grep -q -e --nodes <<<"$said" || wrong "the refusal of $command does not name --nodes: $(last "$said")"
done
sleep 2
[ "$(untouched)" = "$before" ] && ! ls "$d"/?/added >/dev/null 2>&1 || wrong "a refused command has done something"
said=$(me update --nodes n2) || wrong "update --nodes n2 fails: $(last "$said")"
soon test -e "$d/2/added" && [ "$(ls "$d"/?/added | wc -l)" = 1 ] || wrong "update --nodes n2 has not updated n2 alone"
said=$(me reload --nodes n2) || wrong "reload --nodes n2 fails: $(last "$said")"
again() { [ "$(wc -l <"$d/2/starts")" = 2 ] && runs 2; }
soon again || wrong "after reload --nodes n2, p2 was started $(wc -l <"$d/2/starts") times in all"
three=$(daemon 3)
said=$(me shutdown --nodes n3) || wrong "shutdown --nodes n3 fails: $(last "$said")"
soon not lives "$three" || timed_out "n3 lives after shutdown --nodes n3"
[ "$(untouched | grep "^$d/1/")" = "$(grep "^$d/1/" <<<"$before")" ] && again || wrong "a command for one node has hit another"
# On a host, with -c, a script needs no --nodes, whether its user has logged in or not.
one=$(daemon 1)
said=$(on 1 shutdown) && soon not lives "$one" || wrong "shutdown with -c does not work as before: $(last "$said")"
right "shutdown, reload, upgrade and update need --nodes, and reach only that node"
