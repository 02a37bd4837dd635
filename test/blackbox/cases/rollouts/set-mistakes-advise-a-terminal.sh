#!/bin/bash
# A newcomer makes mistakes with a set on two nodes. A terminal must show the next step, and that step must work.
# A script must not read the advice, and correct files must get none.
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=29700
first
more 2
screen() { on_terminal "$SUPERVISORCTL" -c "$d/1/s.conf" "$@"; }
write() { printf '%s\n' "$@" >programs/x.conf; }
apply() { ends_with 0 'is in use' on 1 apply --yes --soak 0 programs/; }
lacks() { [[ ! $said =~ $1 ]] || wrong "unexpected '$1' in: $said"; }
# advises PATTERN ARGS...: the command shows the advice on a terminal, and only there.
advises() {
	ends_with 0 "$1" screen "${@:2}"
	said=$(on 1 "${@:2}")
	lacks "$1"
}
mkdir programs

job=('[program:report]' 'command=true' 'schedule=@daily')
write '[program:report]' 'command=sleep 1000'
advises 'name it instead: apply programs/' apply --plan .
advises 'name it instead: apply --set jobs programs/' apply --plan --set jobs .
advises 'report: without replicas or rules.*replicas=1' apply --plan programs/
for count in 1 all; do
	write "${job[@]}" "replicas=$count"
	ends_with 0 'report +new' screen apply --plan programs/
	lacks 'without replicas'
done
write "${job[@]}" replicas=1
apply
ends_with 125 'start NAME' on 1 run report
ends_with 0 'To run a job now' on 1 help run
ends_with 0 started on 1 start report

worker=('[program:worker]' 'command=sleep 1000' 'startsecs=0' 'replicas=1')
write "[program:mailer]" "command=sleep 1000" depends_on=mail.queue # A replica would wait a minute for that name.
advises 'If no node defines that dependency, check its spelling.*GROUP:NAME' apply --plan programs/
ends_with 0 'mail.queue .unknown.*that is .unknown., first check its spelling' screen apply --yes --soak 0 programs/

ends_with 0 drained on 1 drain n2
write "${worker[@]}" nodes=n2
advises 'write: undrain n2' apply --plan programs/
ends_with 0 '' on 1 undrain n2
apply

write '[program:pool]' 'command=sleep 1000' 'startsecs=0' 'numprocs=2' 'process_name=pool_%(process_num)d'
apply
for command in clear pid; do
	advises "write: $command p1\$" "$command" 'p1:*'
	ends_with 0 '' on 1 "$command" p1
	advises "write: $command 'pool:\\?\\*'" "$command" 'pool:*'
	ends_with 0 '' on 1 "$command" 'pool:?*'
done

# The replicas fail only after the roll-out, so that it is not rolled back.
write '[program:web]' 'startsecs=0' 'replicas=2' 'nodes=n1' \
	"command=sh -c 'until [ -e $d/taken ]; do sleep 0.1; done; echo bind: Address already in use >&2; exit 1'"
apply
touch "$d/taken"
doctor_quotes_output() { [[ $(on 1 doctor) == *'Address already in use'* ]]; }
soon doctor_quotes_output || timed_out "doctor does not quote the output: $(on 1 doctor)"
advises 'max_per_node=1' doctor
right "a terminal shows the next step after each mistake"
