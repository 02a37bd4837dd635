#!/bin/bash
# A site retires a host with revoke, and after its return with remove-node. The shipped Prometheus rules must call no node
# lost, also while Prometheus still scrapes that host, and after a restart.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../prometheus.bash"
port=41200
for n in 1 2; do
	mkdir "$d/$n"
	cat >"$d/$n/s.conf" <<-X
		[supervisord]
		logfile=$d/$n/d.log
		pidfile=$d/$n/d.pid
		childlogdir=$d/$n
		state_dir=$d/$n/state
		identifier=n$n
		[unix_http_server]
		file=$d/$n/s.sock
		[inet_http_server]
		port=127.0.0.1:$((port + n))
	X
done
on() { "$SUPERVISORCTL" -s "unix://$d/$1/s.sock" "${@:2}" 2>&1; }
operates() { on "$1" sstate | grep -q OPERATION && [ "$(on "$1" instance_status | grep -c ' RUNNING ')" = "$2" ]; }
counts_revoked_node() {
	curl -sf --unix-socket "$d/1/s.sock" http://localhost/metrics | grep '^supvisors_instances{state="ISOLATED"} 1'
}
# stays_quiet N...: succeeds if these nodes answer, and no alert fires for their metrics, except those that a retired host
# raises about itself.
stays_quiet() {
	local n
	rm -rf "$d/scrapes"
	for n in "$@"; do scrape "$n" --unix-socket "$d/$n/s.sock" http://localhost/metrics; done
	alerts=$(firing 30)
	[[ -z $alerts || ($* == "1 2" && $alerts =~ ^NotInOperation(\ Problem)?$) ]]
}

ends_with 0 '' "$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes
start 1
soon operates 1 1 || untried "n1 does not start"
for command in revoke remove-node; do
	ends_with 0 '' "$SUPERVISORD" join "$(on 1 join-token | tail -n 1)" -c "$d/2/s.conf" --yes
	start 2
	soon operates 1 2 || untried "n2 does not join"
	soon operates 2 2 || untried "n2 does not join"
	ends_with 0 '' on 1 $command n2
	soon stays_quiet 1 2 || wrong "after $command, these alerts fire: $alerts"
	on 2 shutdown >/dev/null
	on 1 shutdown >/dev/null
	wait "$node1" "$node2"
	start 1
	soon operates 1 1 || untried "n1 does not restart"
	[ $command != revoke ] || soon counts_revoked_node || wrong "after a restart, n1 does not count the revoked node"
	soon stays_quiet 1 || wrong "after $command and a restart, these alerts fire: $alerts"
done
right "the retired host raises no alert"
