#!/bin/bash
# exclude takes patterns, so a user writes shared=*.sqlite3 too, or forgets the slash of a folder. Apps and releases must warn.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
shared='*.sqlite3,uploads,seeded,notes.db'
mkdir -m 777 blog
members <<<"[release:blog]
path=$d/blog
shared=$shared"
form
printf '%s\n' '[app:shop]' "shared=$shared" '[program:web]' 'command=./bin/web' | app v1
mkdir v1/seeded
says() { grep -qF "$1" <<<"$said" || wrong "the deploy does not say '$1': $said"; }
omits() { ! grep -qF "$1" <<<"$said" || wrong "the deploy says '$1'"; }
warns_at_first() {
	says '*.sqlite3 is taken as a literal name'
	says 'uploads does not exist'
	omits 'seeded does not exist'
	omits 'notes.db does not exist'
}
tar -C v1 -czf blog.tgz bin seeded
must 0 sv 1 deploy blog blog.tgz --soak 0
warns_at_first
must 0 ship 1 v1
warns_at_first
must 0 sv 1 run shop -- touch uploads
must 0 ship 1 v1
omits 'uploads does not exist'
says 'notes.db does not exist'
right "the deploy objects to patterns and to missing paths in shared"
