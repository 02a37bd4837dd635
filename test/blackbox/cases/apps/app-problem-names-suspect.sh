#!/bin/bash
# A crash loop after a deploy, a wrong secret and a failed migration are one problem each, with the cause and the way back.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
for v in v1 v2 v3; do
	app $v <<-X
		[app:shop]
		soak=1
		prepare_once=./bin/migrate
		[program:web]
		command=./bin/start
		replicas=2
		ready_check=log:^ready
		startretries=0
	X
	script $v/bin/migrate "[ $v != v3 ] || { echo no such table; exit 1; }"
	script $v/bin/start "[ ! -e $d/flags/$v ] || { echo 'KeyError: currency'; seq 9; exit 3; }
		[ \$DB_PASSWORD = the-right-one ] || { echo access denied for \$DB_PASSWORD; exit 4; }; exec ./bin/web"
done
# listed EXPRESSION: a Python expression about the problems of shop, or the only one, p, is true on both nodes.
listed() {
	local n
	for n in 1 2; do
		python3 -c '
import json, sys
found = [p for p in json.load(sys.stdin) if p.get("app") == "shop" and p["check"] != "replicas"]
p = found[0] if len(found) == 1 else None
sys.exit(not eval(sys.argv[1]))' "$1" <<<"$(sv "$n" doctor -o json)" 2>/dev/null || return 1
	done
}
bare
must 0 sv 1 secret set shop DB_PASSWORD <<<the-right-one
must 0 ship 1 v1
must 0 ship 1 v2
await "healthy deploys leave a problem" listed 'not found'

touch flags/v2
kill -9 "$(pid_of web_0)" "$(pid_of web_1)"
await "the crash loop does not blame the deploy" listed \
	'p["name"] == "shop:web" and "KeyError: currency" in p["evidence"] and p["command"] == "supervisorctl rollback shop"'
must 0 sv 1 rollback shop --soak 1
await "the problem outlasts the rollback" listed 'not found'

must 0 sv 1 secret set shop DB_PASSWORD <<<a-mistyped-one
must '[1-9]' sv 1 restart --rolling shop:web
await "the failed restart does not blame the secret" listed \
	'p["command"].endswith("secret set shop DB_PASSWORD") and "access denied" in str(p) and "mistyped" not in str(p)'
must 0 sv 1 secret set shop DB_PASSWORD <<<the-right-one
must 0 sv 1 restart --rolling shop:web
await "the problem outlasts the correction" listed 'not found'

must '[1-9]' ship 1 v3
await "the failed migration is no warning" listed 'p["severity"] == "warning" and "no such table" in str(p)'
await "the failed migration degrades the app" told 1 "shop['state'] == 'ok'"
right "each incident is one problem with its cause and its remedy"
