#!/bin/bash
# A working folder has passwords and a test database that Git ignores. They must stay on the laptop, or deploy must name them.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
exclude=.env
[program:web]
command=./bin/web
X
printf '.env*\ndb.sqlite3\n' >v1/.gitignore
echo PASSWORD=tiger >v1/.env.production
echo "test data" >v1/db.sqlite3
bare
said=$(ship 1 v1 2>&1)
status=$?
grep -qF .env.production <<<"$said" && grep -qF db.sqlite3 <<<"$said" && right "the deploy names the ignored files"
[ $status = 0 ] || wrong "the deploy fails: $(tail -n 1 <<<"$said")"
await "web does not run" runs web 1
found=$(find "$(fact "$(pid_of web)" cwd)" -name .env.production -o -name db.sqlite3)
[ -z "$found" ] || wrong "the host has $found, which Git ignores, and the deploy has not said so"
right "ignored files stay on the laptop"
