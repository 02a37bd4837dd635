#!/bin/bash
# An assistant sees names that equal a secret, but no secret in a log, even after undeploy has deleted the secret.
# Nor does it see the replaced secret of a running program of a set.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<<$'[app:shop]\n[program:web]\ncommand=./bin/leak'
script v1/bin/leak "echo key \${KEY:-none} of \$DB_USER, try 1; exec ./bin/web"
# answers TOOL TEXT: the result of an MCP tool has the text. $said is the result.
answers() {
	: >"$d/answers"
	# shellcheck disable=SC2094 # The input must stay open until the answer is there.
	{
		printf '%s\n' '{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"case","version":"1"}}}' \
			'{"jsonrpc":"2.0","method":"notifications/initialized"}' \
			'{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"'"$1"'","arguments":{}}}'
		soon grep -q '"id":2' "$d/answers"
	} | sock 1 mcp >"$d/answers"
	said=$(grep '"id":2' "$d/answers")
	[[ $said != *tiger-7Qx* ]] || wrong "the tool $1 shows the secret: $said"
	[[ $said == *"$2"* ]]
}
expect() { soon answers "$@" || timed_out "the tool $1 does not answer with '$2': $said"; }
bare
for pair in KEY=tiger-7Qx DB_USER=shop FEATURE=1 MODE=RUNNING; do
	must 0 sock 1 secret set shop "${pair%=*}" <<<"${pair#*=}"
done
must 0 ship 1 v1
expect status shop:web_0
expect status RUNNING
expect history 'ops.secret_set shop by'
expect history '(secret DB_USER)'
expect logs 'key *** of ***, try 1'
must 0 sv 1 undeploy shop --yes
expect logs 'undeployed apps'
must 0 sock 1 logs shop
[[ $said == *tiger-7Qx* ]] || wrong "a person cannot read the old log: $said"
must 0 ship 1 v1
expect logs 'key none'

mkdir "$d/set"
cat >"$d/set/pipe.conf" <<'X'
[program:pipe]
command=sh -c "echo set has $KEY; exec sleep 1000"
startsecs=0
X
must 0 sock 1 secret set pipe KEY <<<tiger-7Qx
must 0 sock 1 apply --yes --soak 0 "$d/set"
must 0 sock 1 secret set pipe KEY <<<another-value
expect logs 'set has ***'
right "names stay whole, and secrets stay hidden"
