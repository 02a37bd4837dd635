#!/bin/bash
# Ansible's module supervisorctl takes a name from the status of one host, gives it to a command on that host, and looks for Supervisor's reply.
# With replicas=all and local_names=true, the other hosts must keep their copies. CONTROL=1 gives each node an ordinary program.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
[ -n "$CONTROL" ] || option=replicas=all
members <<<"[program:proxy]
command=$d/probe each
$option"
form
await "the case could not be tried: proxy does not run" on proxy "n1 n2 n3"
printf '%s\n' '[supervisorctl]' "serverurl=unix://$d/3/s.sock" local_names=true >client.conf
here() { timeout -k 2 75 "$SUPERVISORCTL" -c "$d/client.conf" "$@"; }
soon eval 'here status | grep -q RUNNING' || untried "proxy is not RUNNING on n3"
others=$(live | grep -v ' n3 ')
# replies TEXT ARGS...: the command prints exactly this text, and leaves the other hosts alone.
replies() {
	must 0 here "${@:2}"
	kept "$others" || wrong "${*:2} on n3 has stopped the copy of another host"
	[ "$said" = "$1" ] || wrong "${*:2} prints: $said"
}
for name in proxy proxy: 'proxy:*' 'pro*' all; do
	replies 'proxy: stopped' stop "$name"
	replies 'proxy: started' start "$name"
	replies $'proxy: stopped\nproxy: started' restart "$name"
	replies 'proxy: signalled' signal CONT "$name"
done
replies 'proxy: cleared' clear proxy
replies "$(here pid all)" pid proxy
[ "$(here status proxy | wc -l)" = 1 ] || wrong "status proxy lists other hosts: $(here status proxy)"
right "only the copy of n3 was stopped, started, restarted and signalled"
