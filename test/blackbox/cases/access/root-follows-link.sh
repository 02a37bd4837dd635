#!/bin/bash
# The daemon runs as root; the release and its program have user=nobody. docs/apps/deploys.md: a token of the pipeline runs
# code as these users. Its prepare puts a link in place of the log file. The daemon must not follow it as root.
# CONTROL=1 leaves the link out.
# needs: root
. "$(dirname "$0")/../lib.bash"
chmod 755 "$d"
mkdir -p "$d/srv/shared" "$d/pkg"
chown -R nobody "$d/srv"
mkdir -m 700 "$d/root"
echo 'KEY=only-for-root' >"$d/root/file"
chmod 600 "$d/root/file"
conf <<X
[inet_http_server]
port=127.0.0.1:33220
username=ops
password=secret
[release:shop]
path=$d/srv
user=nobody
prepare=./prepare
[program:shop]
command=$d/srv/current/run
user=nobody
stdout_logfile=$d/srv/shared/shop.log
X
printf '#!/bin/sh\necho "the program has $KEY"; exec sleep 1000\n' >"$d/pkg/run"
{
	echo '#!/bin/sh'
	[ "$CONTROL" ] || echo "ln -sf $d/root/file ../../shared/shop.log"
} >"$d/pkg/prepare"
chmod 755 "$d"/pkg/*
up
token=$(ctl token create ci --role operate --programs shop)
ci() { "$SUPERVISORCTL" -s http://127.0.0.1:33220 -u token -p "$token" "$@" 2>&1; }
ci deploy shop "$d/pkg" --soak 1 >"$d/deploy"
grep -q 'release 1' "$d/deploy" || untried "$(tail -n 1 "$d/deploy")"
ci tail shop | grep -q only-for-root && wrong "the token reads a file that only root may read"
[ "$(cat "$d/root/file")" = KEY=only-for-root ] || wrong "the token has changed a file of root"
right "the file of root is neither read nor changed"
