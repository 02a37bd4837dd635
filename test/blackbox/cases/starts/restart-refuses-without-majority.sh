#!/bin/bash
# Two of three hosts are down, so a required database with QUORUM cannot run. A start or a restart of its application
# must refuse before it stops anything. Single processes still start, and so does an application whose QUORUM program is
# optional, or has been seized.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=44070 nodes=3
quorum='<partition_policy>QUORUM</partition_policy>'
rules "$(application shop 1 "$(required db 1 n1 "$quorum")$(required migrate 2 n1 "$WAIT_EXIT")$(optional api 3 n1)")
	$(application blog 1 "$(optional cache 1 n1 "$quorum")$(optional web 2 n1)")"
configure ownership_lease=5 < <(group shop db step:migrate api && group blog cache web)
cluster
await_running shop:db shop:api blog:web

shut_down 3
shut_down 2
soon eval 'at 1 doctor | grep -q "supervisorctl seize"' || untried "n1 does not miss the majority: $(at 1 doctor)"
soon eval '! sees 1 RUNNING shop:db' || untried "db keeps its lease"
forget_events
for verb in restart start; do
	for name in 'shop:*' shop; do
		ends_with 1 '^shop:db: ERROR \(no majority.*later programs require this one' at 1 $verb "$name"
	done
done
happened '\w+ (migrate|api)' && wrong "a refused command has acted: $(events)"

ends_with 0 'shop:api: started' at 1 restart shop:api
ends_with 0 'blog:web: stopped' at 1 stop blog:web
ends_with 0 'blog:web: started' at 1 start blog:web
at 1 restart blog | grep -q 'blog:web: started' || wrong "an optional program keeps blog from restarting"

at 1 stop shop:db >/dev/null
at 1 seize --yes shop:db >"$d/seized"
soon sees 1 RUNNING shop:db || untried "db is not seized: $(cat "$d/seized")"
ends_with 0 'shop:api: stopped' at 1 stop shop:api
ends_with 0 'shop:api: started' at 1 start shop
right "nothing starts after a required program that lacks a majority"
