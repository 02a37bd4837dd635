#!/bin/bash
# alice shuts node n2 down. While it is away, "why n2" and "history" on the other node should say that it was shut down.
# They should not advise to start supervisord there, as for a crash.
. "$(dirname "$0")/../lib.bash"
port=41523 nodes=2 login=$'username=alice\npassword=pw' as='-u alice -p pw'
for n in 1 2; do node $n </dev/null; done
cluster
at 2 shutdown >/dev/null
soon eval 'at 1 why n2 | grep "n2 is STOPPED"'
story() {
	at 1 why n2
	at 1 history
}
names_shutdown() { story | grep -iE 'alice|shut(ting)? ?down'; }
soon names_shutdown && right "$(names_shutdown | head -n 1)"
wrong "the log has '$(grep -o 'is lost: .*' "$d/1/d.log" | head -n 1)', and why n2 says: $(at 1 why n2 | sed -n 2p)"
