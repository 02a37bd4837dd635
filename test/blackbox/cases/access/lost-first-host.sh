#!/bin/bash
# The first of three hosts dies, and a user removes it. Two nodes must have ca.key before and afterwards, and admit a host.
# needs: root unshare ip curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
holders() { [ "$(find "$d"/[2-9] -name ca.key | wc -l)" = "$1" ]; }

first
more 2 3
soon holders 1 || timed_out "the key is on $(find "$d" -name ca.key -printf "%h ")"
ends_with 1 'has joined a cluster already' "$SUPERVISORD" cluster init --yes -c "$d/2/s.conf"
on 1 shutdown >/dev/null
soon sees 2 2 || timed_out "n2 has not lost n1"
holders 1 || wrong "the key has spread while n1 was only down"
said=$(on 2 remove-node n1) || wrong "remove-node fails: $(last "$said")"
soon holders 2 || timed_out "the key is on $(find "$d" -name ca.key -printf "%h ")"
host 4
guarded 4
ends_with 0 'is a node' "$SUPERVISORD" join "$(string svj "$(on 3 join-token)")" -c "$d/4/s.conf" --yes
right "two nodes have the key, and the last one to get it admits a host"
