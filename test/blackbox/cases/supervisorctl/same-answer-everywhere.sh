#!/bin/bash
# An operator runs the daily commands on a local program, a program with rules, its application, a replica and an app, which
# all run on n2. The answer must be the same on n2, on n1 and on a laptop, and each action must reach the process.
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
rules '<application name="store"><start_sequence>1</start_sequence><programs><program name="db">
	<identifiers>n2</identifiers><start_sequence>1</start_sequence></program></programs></application>'
program() { printf '[program:%s]\ncommand=%s\nstartsecs=0\nautorestart=true\n%s\n' "$1" "$d/probe" "$2"; }
shared=$(
	program db autostart=false
	printf '[group:store]\nprograms=db\n'
	program queue $'replicas=1\nnodes=n2'
)
member 1 "rules_files=$d/rules.xml" <<<"$shared"
member 2 "rules_files=$d/rules.xml" <<<"$shared"$'\n'"$(program tool)"
form
app v1 <<X
[app:shop]
[program:web]
command=./bin/web
startsecs=0
autorestart=true
nodes=n2
X
must 0 sv 1 deploy "$d/v1" --soak 0
must 0 sock 1 token create ann --role admin --login
svc=$said

# Each row has the name that the operator types, and the name of its process.
subjects=(tool=tool store:db=db store=db queue=queue_0 shop=web_0)
is_up() { [ -n "$(pid_of "$1")" ]; }
has_new_pid() { is_up "$1" && [ "$(pid_of "$1")" != "$2" ]; }
for process in tool db queue_0 web_0; do
	await "$process does not start" is_up "$process"
	old=$(pid_of "$process")
	kill -9 "$old"
	await "$process does not restart" has_new_pid "$process" "$old"
done

# from PLACE ARGS... runs the client on a terminal, and prints its output without advice, followed by its exit status.
from() {
	local target=(-s "http://127.0.0.1:$((port + ${1#n}))" -u ops -p case-password) environment=(NO_COLOR=1 COLUMNS=200)
	if [ "$1" = laptop ]; then
		target=() environment+=("SUPVISORS_LOGIN=$svc")
	fi
	# shellcheck disable=SC2016 # The inner shell expands the script.
	on_terminal env "${environment[@]}" sh -c '"$@" 2>/dev/null; echo "status $?"' sh "$SUPERVISORCTL" "${target[@]}" "${@:2}"
}
# The answers may differ in numbers such as times and pids, but not in those of nodes and exit statuses.
normalize() { sed -E '/^status [0-9]+$/!s/\b[0-9][0-9.:]*//g' | tr -s ' '; }

# Each row has a command, a word that its answer must have, and a sed script that prints the lines to compare. With a login,
# each line of a crash report begins with its node. A node does not name itself in the status of a replica.
readers=('status|RUNNING|s/ (on n2)//;p' 'why|Next:|1p;$p' 'logs|ready|p' 'history|SIGKILL|/SIGKILL/p;$p' 'crashes|SIGKILL|p' 'crash|SIGKILL|s/^n2 //;1,2p;$p')
agree() {
	local place answer first=
	for place in n2 n1 laptop; do
		answer=$(from $place "$1" "$4")
		[[ $answer == *"$2"*'status 0' ]] || { problem="$1 $4 on $place: $answer" && return 1; }
		answer=$(sed -n "$3" <<<"$answer" | normalize)
		[ "${first:=$answer}" = "$answer" ] || { problem="$1 $4 says '$first' on n2, but '$answer' on $place" && return 1; }
	done
}
for subject in "${subjects[@]}"; do
	for reader in "${readers[@]}"; do
		IFS='|' read -r command pattern lines <<<"$reader"
		# As in Supervisor, status looks for a local program only on the connected node.
		[ "$command ${subject%=*}" != 'status tool' ] || continue
		soon 20 agree "$command" "$pattern" "$lines" "${subject%=*}" || { echo "$problem" && wrong "$problem"; }
	done
done

act() {
	local nodes_flag=()
	[ "$name $place" != 'tool n1' ] || nodes_flag=(--nodes n2)
	said=$(from "$place" "${@:2}" "${nodes_flag[@]}" "$name")
	[[ $said == *"$1"*'status 0' ]] || wrong "${*:2} $name on $place: $said"
}
for subject in "${subjects[@]}"; do
	name=${subject%=*} process=${subject#*=}
	for place in n2 n1 laptop; do
		act stopped stop
		now "stop $name on $place has left it running" eval "! is_up $process"
		act started start
		await "start $name on $place has not started it on n2" on "$process" n2
		mark
		act signalled signal USR1
		await "signal $name on $place has not reached it" seen usr1 "$process"
		old=$(pid_of "$process")
		act started restart
		await "restart $name on $place has not replaced it" has_new_pid "$process" "$old"
	done
done
once
right "each command has the same answer everywhere"
