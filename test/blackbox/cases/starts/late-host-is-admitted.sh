#!/bin/bash
# After a power cut, the database's host boots later than synchro_timeout. A step of a later application waits for the
# database. The cluster must admit the late host, so that db and then web start. With CONTROL=1, both hosts boot together.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../starts.bash"
port=42340 nodes=2
rules "$(application data 1 "$(required db 1 n2)")
	$(application shop 2 "$(required await 1 n1 "$WAIT_EXIT")$(required web 2 n1)")"
configure synchro_timeout=15 < <(group data db && group shop step:await web)
sed -i 's/^synchro_options=LIST$/&,TIMEOUT/' "$d"/[12]/s.conf
hold await
start 1
[ -n "$CONTROL" ] || soon happened 'start await' || untried "n1 does not begin alone"

start 2
soon happened 'start db' || wrong "db does not start on the late host, which is $(
	at 1 instance_status | awk '$1 == "n2" {print $5}'
)"
release await
soon happened 'start web' || wrong "db runs, but web does not start: $(events)"
right "the cluster has admitted the late host, and both applications run"
