#!/bin/bash
# Programs log a line, and are then updated. "logs" must still find each line. After a restart of the daemon, it must find
# those of replicas and jobs, also of a replica that was scaled away, and with fleet=true those of plain programs too.
. "$(dirname "$0")/../lib.bash"
# configure RELEASE [LINES]: writes programs that log their name and the release.
configure() {
	local command="command=sh -c 'echo %(program_name)s ran $1; exec sleep 1000'"$'\nstartsecs=0'
	conf "$2" <<-X
		[program:plain]
		$command
		[program:worker]
		$command
		replicas=2
		[program:report]
		command=echo report ran $1
		schedule=@daily
	X
}
# finds COUNT TEXT: logs shows so many lines with this text, each with its time.
finds() { [ "$(ctl logs -t --since 1h --grep "$2" | grep -c "[0-9]:[0-9][0-9].*$2")" = "$1" ]; }
want() { soon finds "$1" "$2" || wrong "$3, expected $1 lines '$2': $(ctl logs -t --since 1h | xargs)"; }
# restart RELEASE [LINES]: stops the daemon, and starts it with a new configuration.
restart() {
	kill $pid
	wait $pid
	configure "$@"
	up
}

configure one
up
want 2 'worker ran one' 'at first'
want 1 'plain ran one' 'at first'
ends_with 0 '' ctl start report
want 1 'report ran one' 'at first'
configure two
ends_with 0 '' ctl update
want 2 'worker ran two' 'after the update'
want 1 'plain ran two' 'after the update'
want 4 'ran one' 'after the update'

ends_with 0 '' ctl scale worker=1
restart three
want 1 'plain ran three' 'after the restart'
want 1 'worker ran three' 'after the restart'
want 2 'worker ran one' 'after the restart'
want 1 'report ran one' 'after the restart'
grep -qs 'plain ran one' "$d"/*.log && wrong "the daemon has kept the log of a plain program, which Supervisor deletes"

restart four fleet=true
want 1 'plain ran four' 'with fleet=true'
want 1 'plain ran three' 'with fleet=true'

kill $pid
wait $pid
conf fleet=true </dev/null
up
left=$(find "$d" -maxdepth 1 -name '*---*')
[ -z "$left" ] || wrong "the logs of removed programs stay: $left"
right "the logs outlast the update and the restarts, and go with their programs"
