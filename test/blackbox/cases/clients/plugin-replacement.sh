#!/bin/bash
# A user comes with a configuration that loads well-known plugins of Supervisor. "supvisors check" should say why they
# are skipped, or what replaces them: patterns, restart --rolling, the event listener of multivisor.
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[ctlplugin:serialrestart]
supervisor.ctl_factory = supervisorserialrestart.controllerplugin:make_serialrestart_controllerplugin
[ctlplugin:wildcards]
supervisor.ctl_factory = supervisorwildcards.controllerplugin:make_wildcards_controllerplugin
[rpcinterface:multivisor]
supervisor.rpcinterface_factory = multivisor.rpc:make_rpc_interface
X
said=$(check)
told='Python|rolling|pattern|eventlistener|event listener'
grep -qE "$told" <<<"$said" && right "$(grep -E "$told" <<<"$said" | head -n 1 | sed 's/.*\[/[/')"
wrong "check says only: $(head -n 1 <<<"$said" | sed 's/.*\[/[/')"
