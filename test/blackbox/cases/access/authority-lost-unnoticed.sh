#!/bin/bash
# The first host is lost and removed, and a user has deleted the other ca.key. That and an expiring token must each be one
# problem, and be notified.
# needs: root unshare ip curl
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
host 2
own 2 "[notify:default]" "command=sh -c 'cat >>$d/default'" "gather=0" \
	"[notify:chosen]" "command=sh -c 'cat >>$d/chosen'" "gather=0" "when=problem"
first
more 2 3
on 2 token create weekly --expires 7d >/dev/null
on 2 token create brief --expires 1h >/dev/null
holders() { [ "$(find "$d" -name ca.key | wc -l)" = "$1" ]; }
soon holders 2 || timed_out "no second node gets the key"
power_off 1
holder=2
[ -e "$d/2/d.state/ca.key" ] || holder=3
rm "$d/$holder/d.state/ca.key"
has_lost_n1() { sees "$1" 2 && on "$1" sstate | grep -q OPERATION; }
for n in 2 3; do soon has_lost_n1 $n || timed_out "n$n has not lost n1"; done
said=$(on $holder remove-node n1) || wrong "remove-node fails: $(last "$said")"
grep -q rotate-authority <<<"$said" || wrong "remove-node names no next step: $said"

lists() { [ "$(on 3 doctor -o json | grep -o '"expiry"' | wc -l)" = "$1" ]; }
soon lists 2 || timed_out "doctor says: $(on 3 doctor)"
metrics=$(curl -s -u ops:secret "http://127.0.0.1:$((port + 2))/metrics" | grep ^supvisors_credential_expiring | cut -d'{' -f2 | xargs)
[ "$metrics" = "credential=ca.crt,kind=authority} 0 credential=n2,kind=node} 0 credential=weekly,kind=token} 1" ] || wrong "the metrics are: $metrics"
for receiver in default chosen; do
	for text in "no member has the key" "token weekly expires"; do
		soon grep -q "$text" "$d/$receiver" || timed_out "the receiver $receiver does not get: $text"
	done
done

cp -p "$d/1/d.state/ca.key" "$d/2/d.state/"
on 2 token revoke weekly >/dev/null
soon lists 0 || timed_out "after the remedies, doctor says: $(on 3 doctor)"
right "a lost authority and an expiring token are reported until they are remedied"
