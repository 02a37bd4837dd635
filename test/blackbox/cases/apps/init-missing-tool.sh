#!/bin/bash
# A deploy names a missing tool together with its host, for each kind of command. An unedited skeleton fails too.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
mkdir shop
must 2 "$SUPERVISORCTL" init shop --domain 'not a domain'
must 0 "$SUPERVISORCTL" init shop
echo startretries=0 >>shop/supvisors.conf
must 1 ship 1 shop
grep -q 'edit supvisors.conf' <<<"$said" || wrong "the skeleton does not say what to do: $said"

for option in prepare prepare_once command; do
	app "$option" <<-X
		[app:$option]
		shell=true
		prepare=true
		prepare_once=true
		[program:web]
		command=./bin/web
		ready_check=log:ready
		startretries=0
	X
	# As with npm, the launcher prints more after the shell's message.
	script "$option/bin/launch" $'absent-tool\necho the launcher has failed >&2\nexit 127'
	sed -i "s|^$option=.*|$option=cd . \&\& ./bin/launch|" "$option/supvisors.conf"
	must 1 ship 1 "$option"
	grep -q 'n1.*absent-tool.*install' <<<"$said" || wrong "$option: no line names the host and the tool: $said"
done
right "each failure names its cause"
