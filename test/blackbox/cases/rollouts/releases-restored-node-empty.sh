#!/bin/bash
# A node is restored from its backup on a new machine, as docs/cluster/backups.md says. It must fetch the release, as a node without a backup does.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=31780 nodes=2
for n in $(seq $nodes); do
	node "$n" <<X
[release:shop]
path=%(here)s/srv
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
	mkdir "$d/$n/srv"
done
cluster
release v1
at 1 deploy shop "$d/v1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
at 2 backup "$d/b.tgz" >/dev/null
at 2 shutdown >/dev/null
wait "$node2"
rm -rf "$d/2/d.state" "$d"/2/srv/*
[ "$CONTROL" ] || "$SUPERVISORD" restore -c "$d/2/s.conf" "$d/b.tgz" >/dev/null 2>&1 || untried "restore fails"
start 2
soon eval 'at 2 status shop:web | grep -q RUNNING' && right "n2 runs the release"
wrong "n2 has no files, and releases says: $(at 1 releases | head -n 1 | tr -s ' ')"
