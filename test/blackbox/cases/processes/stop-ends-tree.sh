#!/bin/bash
# Scripts start their work without exec. A stop ends that work if the section has one of our options. It does not with
# kill_tree=false, even if that is only reread, nor for a section that Supervisor could read.
. "$(dirname "$0")/../lib.bash"
cat >"$d/run" <<X
#!/bin/sh
sh -c 'trap "touch $d/\$SUPERVISOR_PROCESS_NAME.term; exit" TERM; echo \$\$ >$d/\$SUPERVISOR_PROCESS_NAME; sleep 1000 & wait'
echo done
X
chmod +x "$d/run"
conf <<X
[program-default]
startsecs=0
[program:replica]
command=$d/run
replicas=1
[program:shell]
command=$d/run
shell=true
[program:plain]
command=$d/run
[program:sick]
command=$d/run
alive_check=test ! -e $d/sick.fails
alive_period=1
alive_failures=1
alive_action=stop
[program:spared]
command=$d/run
shell=true
X
up
for name in replica_0 shell plain sick spared; do soon test -s "$d/$name" || untried "$name does not start"; done
echo kill_tree=false >>"$d/s.conf"
ends_with 0 'No config updates' ctl reread
touch "$d/sick.fails"
reach sick STOPPED
ends_with 0 stopped ctl stop 'replica:*' shell plain spared
for name in replica_0 shell sick; do [ -e "$d/$name.term" ] || wrong "the work of $name has got no stop signal"; done
for name in plain spared; do kill -0 "$(<"$d/$name")" || wrong "the work of $name was ended"; done
right "the stops have ended the right trees"
