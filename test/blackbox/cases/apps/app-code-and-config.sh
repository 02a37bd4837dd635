#!/bin/bash
# A version renames its executable, changes the command, drops one program and adds another. deploy and rollback move code and configuration together.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
app v1 <<X
[app:shop]
environment=MODE="old"
[program:web]
command=./bin/web
replicas=3
[program:mailer]
command=./bin/web
X
for v in v2 v3; do
	app $v <<X
[app:shop]
environment=MODE="$v"
[program:web]
command=./bin/server
replicas=4
[program:queue]
command=./bin/server
replicas=2
X
	mv "$d/$v/bin/web" "$d/$v/bin/server"
done
first() { runs web 3 v1 && runs mailer 1 v1 && runs queue 0 && all_have web MODE old; }
later() { runs web 4 "$1" && runs mailer 0 && runs queue 2 "$1" && all_have web MODE "$1"; }
bare
must 0 ship 1 v1
now "v1 does not run as its file says" first
must 0 ship 2 v2
now "v2 does not run as its file says" later v2
must 0 ship 3 v3
now "v3 does not run as its file says" later v3
rm -r "$d"/v[123]
must 0 sv 1 rollback shop
now "rollback does not bring v2 with its configuration" later v2
must 0 sv 2 rollback shop 1
now "rollback to 1 does not bring its code, programs and counts" first
before=$(live)
must '1|2' sv 3 rollback shop 99
now "a rollback to no version has changed something" kept "$before"
now "apps is not what runs" honest 3
must 0 sv 3 apps
once
right "code and configuration go forth and back as one"
