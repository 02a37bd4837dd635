#!/bin/bash
# A cluster that "cluster init" has formed has no supvisors_list. A bare @ should give each process the same node,
# whichever node receives the command. Such a process cannot move, so it must stop before its node is removed.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29700
first
more 3 2
mkdir set
cat >set/work.conf <<-X
	[program:work]
	command=sleep 1000
	autostart=false
	startsecs=0
	numprocs=3
	process_name=work_%(process_num)d
X
cat >set/rules.xml <<-X
	<root><application name="work"><programs>
	<program pattern="work_"><identifiers>@</identifiers><start_sequence>1</start_sequence></program>
	</programs></application></root>
X
ends_with 0 'in use' on 1 apply --yes --soak 1 set
places() { on "$1" apps work | awk '/work_.* RUNNING/ { print $1, $2 }' | sort | xargs; }
for n in 1 2 3; do
	ends_with 0 'restarted' on $n restart_application CONFIG work
	[ "$(places $n)" = "work_0 n1 work_1 n3 work_2 n2" ] || wrong "after a restart through n$n: $(on $n apps work)"
done
ends_with 1 'stays drained until you run supervisorctl undrain n3' on 1 remove-node n3
ends_with 1 'the rule @ ties it to n3' on 1 remove-node n3
ends_with 0 stopped on 1 stop work:work_1
ends_with 0 'n3: removed' on 1 remove-node n3
right "every node assigns the processes in the order in which the nodes have joined"
