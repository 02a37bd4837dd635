#!/bin/bash
# The working folder of a static site has passwords and a database dump, which Git ignores. The app does not set gitignore,
# so deploy must refuse to publish the dump.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
[program:web]
static=.
X
printf '%s\n' '.env*' '*.sql' >v1/.gitignore
echo PASSWORD=tiger | tee v1/.env.production >v1/customers.sql
bare
ends_with 1 'static would serve these files, which Git ignores: customers\.sql.*gitignore=true' ship 1 v1
grep -qF '.env.production is uploaded' <<<"$said" || wrong "deploy does not name the passwords: $said"
sed -i '1a gitignore=true' v1/supvisors.conf
must 0 ship 1 v1
now "the host has ignored files" test -z "$(grep -rls PASSWORD=tiger "$d/1")"
right "the ignored files stay on the laptop"
