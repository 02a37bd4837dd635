#!/bin/bash
# A user makes mistakes with the rules of a set, and then with one host's file. "apply" and "reread_rules" should name
# each mistake at once on standard error, with the user's file name and the next step, and still end with 0.
. "$(dirname "$0")/../lib.bash"
port=28490 nodes=2
errors_of() { { "$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" "$@" >/dev/null; } 2>&1; }
apply() { errors_of apply --yes --soak 0 "$@"; }
pin() {
	echo "<root><application name='$1'><start_sequence>1</start_sequence><programs><program name='shop'>
<start_sequence>1</start_sequence><identifiers>$2</identifiers></program></programs></application></root>" >"$d/set/r.xml"
}
mkdir "$d/set" "$d/second"
printf '[program:shop]\ncommand=sleep 1000\nautostart=false\nstartsecs=0\n' >"$d/set/shop.conf"
touch "$d/second/empty.conf"
for n in 1 2; do
	node $n "rules_files=$d/$n/*.xml" </dev/null
	sed -i 's/^\[supervisord\]/&\nfleet=true/' "$d/$n/s.conf"
done
cluster

pin shpo n1
ends_with 0 '^warning \(rules\) r.xml:1:7: .*change the name to shop.*supervisorctl apply FOLDER' apply "$d/set"
ends_with 0 'change the name to shop.*no rule matches the application shop' at 1 why shop
pin shop n1
ends_with 0 '^$' apply "$d/set"
pin shop n2
ends_with 0 'shop: it runs on n1, which its rule identifiers forbids' apply "$d/set"
ends_with 0 'stopped and removed shop on n1.*--back.*--set' apply "$d/second"
echo '<root/>' >"$d/2/own.xml"
ends_with 0 'the nodes have different rules' errors_of reread_rules
right "each command names the mistake"
