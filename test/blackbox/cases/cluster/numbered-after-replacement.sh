#!/bin/bash
# A host is replaced, and its process with @ moves to the new host, which has joined last. The other processes should keep
# their nodes, also if the command goes to the new host or to a daemon that has restarted since.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29700
first
more 2 3
mkdir set
cat >set/work.conf <<-X
	[program:work]
	command=cat
	autostart=false
	startsecs=0
	numprocs=3
	process_name=work_%(process_num)d
X
cat >set/rules.xml <<-X
	<root><application name="work"><start_sequence>1</start_sequence><programs>
	<program pattern="work_"><identifiers>@</identifiers><start_sequence>1</start_sequence></program>
	</programs></application></root>
X
ends_with 0 'in use' on 1 apply --yes --soak 1 set
places() { on "$1" apps work | awk '/work_.* RUNNING/ { print $1, $2 }' | sort | xargs; }
are() { [ "$(places "$1")" = "$2" ]; }
soon are 1 "work_0 n1 work_1 n2 work_2 n3" || wrong "at first: $(on 1 apps work)"

power_off 2
soon sees 1 2 || untried "n2 is not lost"
remove() { said=$(on 3 remove-node n2); }
soon remove || untried "n2 cannot be removed: $said"
grep -q 'work:work_1 has lost its node' <<<"$said" || wrong "remove-node does not name the process that stays down: $said"
host 4
guarded 4
said=$("$SUPERVISORD" join "$(string svj "$(on 1 join-token)")" -c "$d/4/s.conf" --yes 2>&1) || untried "$(last "$said" 2)"
boot 4
replaced="work_0 n1 work_1 n4 work_2 n3"
soon are 4 "$replaced" || wrong "after the replacement: $(on 4 apps work)"

check() {
	ends_with 0 'restarted' on "$1" restart_application CONFIG work
	are "$1" "$replaced" || wrong "after a restart through n$1: $(on "$1" apps work)"
}
check 4
power_off 1
soon sees 3 2 || untried "n1 is not lost"
boot 1
soon are 1 "$replaced" || wrong "after the reboot of n1: $(on 1 apps work)"
check 1
right "the processes keep their nodes, whichever node decides"
