# shellcheck shell=bash
# shellcheck disable=SC2154 # This file shares variables with lib.bash and the cases.
# The common part of the cases about sets and releases. Source it after lib.bash.
# Do not combine it with ingress.bash, which has another function named release.

# release NAME [BODY]: writes the folder $d/NAME with the shell script bin/web.
release() {
	mkdir -p "$d/$1/bin"
	echo "$1" >"$d/$1/version"
	printf '#!/bin/sh\n%s\n' "${2:-exec sleep 1000}" >"$d/$1/bin/web"
	chmod +x "$d/$1/bin/web"
}

# fleet_node N [LINES]: like node, but with fleet=true.
fleet_node() {
	node "$@"
	sed -i 's/^\[supervisord\]/&\nfleet=true/' "$d/$1/s.conf"
}

# copies: prints how many processes of shop:web are running or starting in the cluster.
copies() {
	local n
	for n in $(seq "$nodes"); do at "$n" status; done | grep -cE '^shop:web.* (RUNNING|STARTING)'
}

# logged_program NAME [OPTION...]: prints a section whose process writes "begin NAME" and "end NAME" to $d/log. It takes a
# second to stop, so that an overlap with its successor shows.
logged_program() {
	printf '[program:%s]\ncommand=sh -c "trap '\''sleep 1; echo end %s >>%s/log; exit'\'' TERM; echo begin %s >>%s/log; while sleep 0.2; do :; done"\n' \
		"$1" "$1" "$d" "$1" "$d"
	printf '%s\n' "${@:2}"
}

# logged_step NAME [SECONDS]: prints the section of a step that writes "done NAME" to $d/log.
logged_step() {
	printf '[program:%s]\ncommand=sh -c "sleep %s; echo done %s >>%s/log"\nautostart=false\nautorestart=false\nstartsecs=0\n' \
		"$1" "${2:-0}" "$1" "$d"
}

# lone_rule NAME [ELEMENTS]: prints a rules file for an application with one program.
lone_rule() {
	echo "<root><application name=\"$1\"><start_sequence>1</start_sequence><programs><program name=\"$1\">
		<start_sequence>1</start_sequence>$2</program></programs></application></root>"
}

# log_is PATTERN: the case fails unless the lines of $d/log, joined by commas, match the extended regular expression.
log_is() {
	local lines
	lines=$(paste -sd, "$d/log")
	[[ $lines =~ ^($1)$ ]] || wrong "the log is '$lines', not '$1'"
}
