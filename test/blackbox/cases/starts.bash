# shellcheck shell=bash
# Helpers for the cases about sequences of starts and stops. Source this file after lib.bash.
# The programs write what they do to $d/events, and a case decides with "hold" and "release" how long they take.
declare d nodes

# application NAME SEQUENCE CONTENT [ELEMENTS] prints the rules of an application. CONTENT is the rules of its programs.
application() {
	echo "<application name='$1'><start_sequence>$2</start_sequence>$4<programs>$3</programs></application>"
}
# optional NAME SEQUENCE NODES [ELEMENTS] prints the rule of a program, and required prints that of a required program.
optional() {
	echo "<program name='$1'><start_sequence>$2</start_sequence><identifiers>$3</identifiers>$4</program>"
}
required() { optional "$1" "$2" "$3" "<required>true</required>$4"; }
# shellcheck disable=SC2034 # The cases use these elements.
WAIT_EXIT='<wait_exit>true</wait_exit>' FAILOVER='<running_failure_strategy>RESTART_PROCESS</running_failure_strategy>'
# step_scope SCOPE prints the elements of a step with this scope.
step_scope() { echo "$WAIT_EXIT<step_scope>$1</step_scope>"; }

# group NAME PROGRAM... prints a group with the sections of its programs. Each PROGRAM has one of these forms:
#   step:NAME  exits when it is not held, and fails if the file $d/NAME.fails exists. Its events are "start", and then
#              "done" or "failed".
#   slow:NAME  is like NAME, but stays STARTING while it is held.
#   NAME       runs until it is stopped, and stays STOPPING while it is held. Its events are "start", "stopping" and
#              "stopped".
group() {
	local program programs=("${@:2}") IFS=,
	printf '[group:%s]\nprograms=%s\n' "$1" "${programs[*]#*:}"
	for program in "${programs[@]}"; do
		printf '[program:%s]\nautostart=false\nautorestart=false\nstartsecs=0\nstopwaitsecs=600\n' "${program#*:}"
		echo "command=sh $d/program $program %(here)s"
		[[ $program != slow:* ]] || printf 'ready_check=test ! -e %s\nready_timeout=600\n' "$d/${program#*:}.held"
	done
}
cat >"$d/program" <<'X'
name=${1#*:} node=n${2##*/} folder=${2%/*}
record() { echo "$1 $name $node" >>"$folder/events"; }
wait_for_release() { while [ -e "$folder/$name.held" ]; do sleep 0.1; done; }
if [ "$1" = "step:$name" ]; then
	record start
	wait_for_release
	# The delay lets a program that does not wait for this step record its start first.
	sleep 0.3
	[ -e "$folder/$name.fails" ] && record failed && exit 1
	record done
	exit 0
fi
sleep 1000 &
trap 'kill $!; record stopping; wait_for_release; record stopped; exit 0' TERM
record start
wait
X
hold() { touch "$d/$1.held"; }
release() { rm -f "$d/$1.held"; }

# configure [LINES] gives every node the rules, and the programs from the standard input. LINES go to
# [rpcinterface:supvisors].
configure() {
	local i programs
	programs=$(cat)
	for i in $(seq "$nodes"); do node "$i" "rules_files=$d/rules.xml"$'\n'"$1" <<<"$programs"; done
}

# An event is a line such as "start web n2". happened PATTERN succeeds if an event begins with the extended regular
# expression. events [PATTERN] prints these events in one line, separated by commas.
happened() { grep -qE "^($1)" "$d/events"; }
events() { grep -E "^($1)" "$d/events" | paste -sd,; }
forget_events() { : >"$d/events"; }
forget_events

# sees N STATE PROCESS... succeeds if node N sees all these processes of the cluster in this state.
sees() {
	local process
	for process in "${@:3}"; do at "$1" sstatus "$process" | grep -qw "$2" || return 1; done
}
# await_running PROCESS... waits until every node sees these processes running, and the cluster is at rest.
await_running() {
	local i process
	for process; do soon happened "start ${process#*:} " || untried "$process does not start: $(events)"; done
	for i in $(seq "$nodes"); do soon sees "$i" RUNNING "$@" || untried "n$i does not see $* running: $(events)"; done
	soon settled || untried "the cluster does not come to rest"
}

# crash N kills node N and its programs, as a power cut does. shut_down N ends the node cleanly.
crash() {
	local daemon=node$1 children
	mapfile -t children < <(pgrep -P "${!daemon}")
	kill -9 "${!daemon}" "${children[@]}"
	wait "${!daemon}"
} 2>/dev/null
shut_down() {
	local daemon=node$1
	kill "${!daemon}"
	wait "${!daemon}"
}
# await_loss N OTHER waits until node N has lost the node OTHER.
await_loss() { soon has_lost "$1" "$2" || untried "n$1 does not notice that n$2 is down"; }
has_lost() { at "$1" instance_status "n$2" | grep -qw STOPPED; }

# submit NAME N ARGS... runs a command on node N in the background. The other functions find the command by NAME.
submit() {
	rm -f "$d/$1.status"
	{
		at "${@:2}" >"$d/$1.reply"
		echo $? >"$d/$1.status"
	} &
}
has_ended() { test -s "$d/$1.status"; }
has_succeeded() { grep -qsx 0 "$d/$1.status"; }
reply() { paste -sd' ' "$d/$1.reply"; }
