#!/bin/bash
# A host that remove-node takes out stops the programs of its sets, and erases the cluster's keys and secrets. Its own
# program keeps running, also after a restart, and only a join token takes the host back. No program of a set starts
# without its secret: not on that host, not on a new one, and not after a reboot without peers.
# needs: root unshare ip
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34960
first
more 2
mkdir set
printf '%s\n' '[program:given]' "command=sh -c 'echo secret=\$DB >>$d/given; exec sleep 1000'" startsecs=0 >set/a.conf
ends_with 0 '' on 1 apply --yes --soak 0 set
printf tiger | on 1 secret set given DB >/dev/null
gossip_secret=$(grep -oE '[A-Z2-7]{52}' "$d/1/d.state/cluster.json" | head -n 1)
has() { grep -rqsE "$1|$(printf %s "$1" | base64)" "$d/1"; }
has tiger && has "$gossip_secret" || untried "n1 lacks the secrets"
is_out() { runs 1 && ! on 1 status | grep -q given; }

said=$(on 2 remove-node n1) || wrong "remove-node fails: $(last "$said")"
! grep -qE 'keeps|rotate-authority' <<<"$said" || wrong "remove-node leaves work to the user: $said"
! has tiger && ! has "$gossip_secret" && [ ! -e "$d/1/d.state/ca.key" ] || wrong "n1 keeps a secret or a key"
is_out || wrong "n1 runs: $(on 1 status)"
for n in 1 2; do ends_with 1 'supvisors join' on $n undrain n1; done
ends_with 0 'revoked' on 2 revoke n1

power_off 1
start 1
soon is_out || wrong "after a restart, n1 runs: $(on 1 status)"
: >"$d/given"
has_started() { [ "$(wc -l <"$d/given")" -ge "$1" ]; }
has_secret() { soon has_started "$1" && ! grep -qvx secret=tiger "$d/given" || wrong "$2 starts the program with: $(xargs <"$d/given")"; }
ends_with 0 '' "$SUPERVISORD" join "$(string svj "$(on 2 join-token)")" -c "$d/1/s.conf" --yes
# n1 starts its own program before it reaches a member.
for n in 1 2; do power_off $n; done
start 1
running 1
start 2
is_back() { sees 2 2 && has tiger && on 1 status given | grep -q RUNNING && [ ! -e "$d/1/d.state/secrets.erased" ]; }
soon is_back || wrong "after the join, n1 runs: $(on 1 status)"
has_secret 2 "the host that is back"

host 3
guarded 3
ends_with 0 '' "$SUPERVISORD" join "$(string svj "$(on 2 join-token)")" -c "$d/3/s.conf" --yes
boot 3
has_secret 3 "a new host"

for n in 1 2 3; do power_off $n; done
start 1
has_secret 4 "a host without peers"
right "the removed host has no secret, and returns only with a join token"
