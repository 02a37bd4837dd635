#!/bin/bash
# Sets replace a working QUORUM program by one that cannot start, and by one that crashes in the soak. Each must be rolled
# back, so that the old program runs again. After a migration, the old program must stay down.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
mkdir "$d/set"
bare
write() { # write NAME COMMAND [STEP]
	local step=${3:+"<program name='$3'><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>"}
	printf '[group:%s]\nprograms=%s\n' "$1" "$1${3:+,$3}" >"$d/set/a.conf"
	printf '[program:%s]\ncommand=%s\nautostart=false\nautorestart=false\nstartretries=0\n' "$1" "$2" >>"$d/set/a.conf"
	[ -z "$3" ] || printf '[program:%s]\ncommand=true\nautostart=false\nstartsecs=0\n' "$3" >>"$d/set/a.conf"
	cat >"$d/set/rules.xml" <<-X
		<root><application name="$1"><start_sequence>1</start_sequence><programs>$step<program name="$1">
		<start_sequence>2</start_sequence><required>true</required><partition_policy>QUORUM</partition_policy>
		</program></programs></application></root>
	X
}
write ledger "$d/probe" setup
must 0 sv 1 apply --yes --soak 0 "$d/set"
await "ledger does not start" named "" ledger

for command in false 'timeout 2 sleep 10'; do
	write books "$command"
	ends_with 1 'is withdrawn; set' sv 1 apply --yes --soak 5 "$d/set"
	await "ledger has not returned after '$command'" named "" ledger
done

# A successor that is restarted after each crash never becomes FATAL.
write books 'timeout 2 sleep 10'
sed -i /^autorestart=/d "$d/set/a.conf"
ends_with 1 'is withdrawn; set' sv 1 apply --yes --soak 5 "$d/set"
await "ledger has not returned after a crash loop" named "" ledger

write books false migrate
ends_with 1 'not rolled back, because the step books:migrate has run' sv 1 apply --yes --soak 0 "$d/set"
now "ledger runs after the migration" named "" ""
right "the old program has returned, but not after the migration"
