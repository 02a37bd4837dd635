#!/bin/bash
# A set adds a required step before web, and changes web. The step must run once, before the new web starts, although only
# the last node may run it. If the step fails, apply must fail, and the old web must not have been touched.
. "$(dirname "$0")/../lib.bash"
port=42030 nodes=2
mkdir "$d/set"
version() { # version NUMBER [STEP STATUS NODES]
	printf '[program:web]\ncommand=sh -c "echo web%s >>%s/log; exec sleep 1000"\nautostart=false\n[group:shop]\nprograms=web%s\n' \
		"$1" "$d" "${2:+,$2}" >"$d/set/shop.conf"
	local step=
	if [ -n "$2" ]; then
		printf '[program:%s]\ncommand=sh -c "sleep 0.5; echo %s >>%s/log; exit %s"\nautostart=false\nautorestart=false\nstartsecs=0\n' \
			"$2" "$2" "$d" "$3" >>"$d/set/shop.conf"
		step="<program name=\"$2\"><identifiers>$4</identifiers><start_sequence>1</start_sequence>
			<wait_exit>true</wait_exit><required>true</required></program>"
	fi
	echo "<root><application name=\"shop\"><start_sequence>1</start_sequence>
		<starting_failure_strategy>STOP</starting_failure_strategy><programs>$step
		<program name=\"web\"><identifiers>n1</identifiers><start_sequence>2</start_sequence></program>
		</programs></application></root>" >"$d/set/rules.xml"
}
apply() { at 1 apply --yes --soak 0 "$d/set"; }
ran() { [ "$(xargs <"$d/log")" = "$*" ] || wrong "the runs are $(xargs <"$d/log"), not $*"; }
for n in 1 2; do
	node $n </dev/null
	sed -i '/^\[supervisord\]/a fleet=true' "$d/$n/s.conf"
done
cluster
version 1
apply >/dev/null || untried "the first set fails"

version 2 migrate 1 '*'
ends_with 1 'shop:migrate does not run' apply
ran web1 migrate
ends_with 0 RUNNING at 1 status shop:web

version 3 migrate 0 n2
ends_with 0 'started shop:migrate' apply
ran web1 migrate migrate web3

# A step that a version has removed counts as new when it returns.
version 4
ends_with 0 'is in use' apply
version 5 migrate 0 n2
ends_with 0 'started shop:migrate' apply
ran web1 migrate migrate web3 web4 migrate web5

# That also holds if no other program changes.
version 5
ends_with 0 'is in use' apply
version 5 migrate 0 n2
ends_with 0 'started shop:migrate' apply
ran web1 migrate migrate web3 web4 migrate web5 migrate
right "the new step runs once before web restarts, and its failure leaves web alone"
