#!/bin/bash
# The database is away until four replicas are FATAL. The service must run again without a command. A one-shot must not
# repeat its work, and neither must replicas that ask for no retries.
. "$(dirname "$0")/../lib.bash"
conf <<X
[program-default]
command=sh -c "test -e $d/database && exec sleep 1000"
replicas=1
startretries=1
[program:once]
autorestart=unexpected
[program:login]
startretries=0
[program:manual]
retry_fatal=0
[program:service]
startretries=2
X
up
for name in once login manual service; do reach "$name:${name}_0" FATAL; done
touch "$d/database"
soon is service:service_0 RUNNING || wrong "the service stays down"
for name in once login manual; do is "$name:${name}_0" FATAL || wrong "$name was retried"; done
right "only the service was retried"
