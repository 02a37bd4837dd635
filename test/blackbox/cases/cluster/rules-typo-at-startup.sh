#!/bin/bash
# The rules file of n2 gets a typo, and n2 restarts. It must keep its last valid rules, and doctor must say so. Without
# such rules, n2 must not autostart the program that n1 manages, even as a dependency, but must start its other programs.
# It must also skip the runs of a job that n1 manages, until its rules are corrected.
. "$(dirname "$0")/../lib.bash"
port=48740 nodes=2
valid='<application name="db"><start_sequence>1</start_sequence><programs><program name="db">
	<identifiers>n1</identifiers><start_sequence>1</start_sequence></program></programs></application>
	<application name="job"/>'
rules "$valid"
for n in 1 2; do
	node $n "rules_files=$d/rules.xml" <<-X
		[program:db]
		command=sh -c 'echo n$n >>$d/starts; exec sleep 1000'
		autostart=false
		[program:agent]
		command=sleep 1000
		depends_on=db
		[program:job]
		command=touch $d/job-on-n$n
		schedule=* * * * * *
	X
done
agent_runs() { at 2 status agent | grep -q RUNNING; }
cluster
soon agent_runs || untried "the agent does not start"

kill "$node2" && wait "$node2"
rules "$valid<application name='new'><start_sequense>2</start_sequense></application>"
start 2
soon settled || untried "n2 does not return"
ends_with 0 'db +True' at 2 application_rules db
said=$(at 2 doctor)
[[ $said == *'uses its last valid rules'* && $said == *start_sequense* ]] || wrong "doctor says: $said"

kill "$node2" && wait "$node2"
rm "$d/2/d.state/rules.json" "$d/2/d.state/copies/rules.json" || untried "n2 has not stored its rules"
sed -i /^autostart=/d "$d/2/s.conf"
rm -f "$d/job-on-n2"
start 2
soon agent_runs || wrong "the program without rules does not start"
[ "$(xargs <"$d/starts")" = n1 ] || wrong "db was started on $(xargs <"$d/starts")"
ends_with 0 'db +in use +manual' at 2 avail
soon grep -q "a run of 'job' is skipped" "$d/2/d.log" || wrong "n2 skips no run of the job"
[ ! -e "$d/job-on-n2" ] || wrong "n2 runs the job without its rules"

rules "$valid"
soon settled || untried "n2 does not return"
ends_with 0 '' at 2 reread_rules
ends_with 0 'db +True' at 2 application_rules db
soon test -e "$d/job-on-n2" || wrong "n2 does not run the job with the corrected rules"
right "db runs once"
