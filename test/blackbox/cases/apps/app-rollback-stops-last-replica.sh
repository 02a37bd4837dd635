#!/bin/bash
# A secret is wrong, so no replica can start. A rollback must not stop all those that still serve.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
for v in v1 v2; do
	app $v <<-X
		[app:shop]
		[program:web]
		command=./bin/start
		replicas=3
		ready_check=log:^ready
		startretries=0
	X
	script $v/bin/start '[ "$DB_PASSWORD" = good ] || exit 3; exec ./bin/web'
done
bare
must 0 sv 1 secret set shop DB_PASSWORD <<<good
must 0 ship 1 v1
must 0 ship 1 v2
[ -n "$CONTROL" ] || sv 1 secret set shop DB_PASSWORD <<<mistyped >/dev/null 2>&1
before=$(live web | wc -l)
sv 1 rollback shop >/dev/null 2>&1
status=$?
[ -n "$(live web)" ] || wrong "$before replicas served before the rollback, and none after it (status $status)"
right "$(live web | wc -l) replicas serve after the rollback"
