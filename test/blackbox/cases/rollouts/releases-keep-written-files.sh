#!/bin/bash
# A program of a code-only deploy writes beside its code. When that version is removed, its files must move to unshared/,
# unless they are disposable, and doctor must name a database there.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
conf <<X
[release:shop]
path=%(here)s/srv
keep=0
disposable=work/
[program:shop]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
startsecs=0
X
up
deploy_version() {
	release "$1"
	ctl deploy shop "$d/$1" --soak 0 >"$d/o" || untried "$(tail -n 2 "$d/o" | xargs -0)"
}
deploy_version v1
old=$d/srv/releases/1
mkdir "$old/uploads" "$old/work" "$old/cache"
echo order | tee "$old/uploads/order.txt" "$old/work/scratch" >"$old/cache/page"
python3 -c 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).execute("create table t (a)")' "$old/shop.db"
deploy_version v2
deploy_version v3
soon test -d "$d/srv/unshared/1" || wrong "nothing of version 1 was set aside"
kept=$(cd "$d/srv/unshared/1" && find . -type f | sort | xargs)
[ "$kept" = "./shop.db ./uploads/order.txt" ] || wrong "unshared/1 has: $kept"
names_database() { ctl doctor | grep 'unshared/ holds the SQLite database'; }
soon names_database || wrong "doctor says: $(ctl doctor | xargs -0)"
right "the upload and the database are kept, and the code and the disposable files are gone"
