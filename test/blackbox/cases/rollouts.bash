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
