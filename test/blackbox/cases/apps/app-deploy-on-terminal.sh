#!/bin/bash
# On a terminal, deploy shows each node in ordinary words, says what it waits for, and ends with the times of its steps and the URL.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
export TERM=xterm NO_COLOR=1
deploy() {
	python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' \
		"$SUPERVISORCTL" -s "unix://$d/1/s.sock" deploy "$d/$1" --soak "${2:-0}" </dev/null >"$d/screen"
}
shows() { grep -qsE "$1" "$d/screen"; }
check_screen() {
	local text
	for text; do shows "$text" || wrong "the terminal lacks '$text': $(tail -n 5 "$d/screen" | tr -d '\r\033' | paste -sd' ')"; done
	! shows 'changing|judged|: good|withdrawn|going back' || wrong "the terminal shows the words for scripts"
}
common=('[app:shop]' 'prepare_once=echo migrated' '[program:web]' port=auto 'ready_check=log:^ready' startretries=0)
printf '%s\n' "${common[@]}" 'command=./bin/web gate listen=%(port)d' | app v1
printf '%s\n' "${common[@]}" 'command=./bin/web fail_on=all' | app v2
printf '%s\n' '[app:shop]' 'prepare=sleep 1' "${common[@]:2}" 'command=./bin/web listen=%(port)d' | app v3
bare
deploy v1 &
client=$!
soon shows 'n1  [a-z]+ +waiting for .*shop:web_0' || timed_out "the table does not say what the node waits for"
touch flags/web_0
wait "$client"
check_screen 'sent: .*the whole version' 'n1 \| migrated' 'n1  healthy' 'Done in [0-9]' "^http://localhost:$(field 4 web) "
! shows 'Done in .*soak' || wrong "the deploy shows the time of a soak that did not happen"
deploy v2
check_screen 'the probe fails here' 'n1  failed' 'version 2 of shop was rolled back' 'Failed after [0-9]'
! shows 'upload [0-9]' || wrong "a failed deploy shows the times of its steps"
deploy v3 1
check_screen 'Done in [0-9ms]+ \(upload [0-9.]+s, prepare [1-9][0-9.]*s, (starts [0-9.]+s, )?soak [1-9][0-9.]*s'
right "the terminal shows the progress, the cause of a failure, the times and the URL"
