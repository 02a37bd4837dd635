#!/bin/bash
# From Supervisor/supervisor#1666 (2024): how to listen on an IPv6 address.
# The usual notation [::1]:PORT is refused; only ::1:PORT works.
# Supervisor 4.2.5: wrong (no IPv6 at all).
. "$(dirname "$0")/../lib.bash"
[ -e /proc/net/if_inet6 ] || {
	echo "needs IPv6"
	exit 77
}
port=${PORT:-41250}
conf <<<$'[inet_http_server]\nport=[::1]:'"$port"
up
"$SUPERVISORCTL" -s "http://[::1]:$port" version >/dev/null 2>&1 && {
	echo "right: port=[::1]:$port answers"
	exit 0
}
echo "wrong: port=[::1]:$port gives: $(grep -m1 -a 'Cannot open' "$d/out")"
exit 1
