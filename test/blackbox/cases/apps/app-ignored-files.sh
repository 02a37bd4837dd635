#!/bin/bash
# A working folder has passwords and a test database that Git ignores. The app does not set gitignore, so deploy must
# warn that it uploads them.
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
ends_with 0 'warning: Git ignores these files, but they are uploaded: \.env\.production, db\.sqlite3;' ship 1 v1
right "the deploy names the ignored files"
