#!/bin/bash
# A user deploys a file with mistakes. The uploader has the file, so the messages must say what is wrong. They must not show
# what a node has expanded into the file, and the history, the logs and other users must not get the file's values.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
export NODE_VALUE=lion-4Rw
app v1 <<'X'
[app:shop]
[program:web]
command=./bin/web %(PORT)s tiger-7Qx
[program:report]
command=./bin/web job
schedule=0 25 * * *
startsecs=%(ENV_NODE_VALUE)s
X
app v2 <<'X'
[app:shop]
environment=DATABASE_URL=postgres://db/shop?sslmode=require,KEY=tiger-7Qx
[program:web]
command=./bin/web
X
app v3 <<<$'[app:shop]\ntiger-7Qx'
bare
shows() {
	local text
	for text; do grep -qE -- "$text" <<<"$said" || wrong "deploy does not show $text: $said"; done
	! grep -qE 'lion|4Rw|may quote a secret' <<<"$said" || wrong "deploy shows the node's value, or withholds a message: $said"
}
must 1 ship 1 v1 --plan
shows 'schedule: .*25' 'command: .*PORT' 'startsecs: .*\*\*\*'
must 1 ship 1 v3
shows tiger-7Qx
must 3 ship 1 v2 --plan
shows 'environment: .*needs quotes'
must 0 ship 1 v2
shows 'environment: .*needs quotes'
for n in 1 2; do
	said=$(
		sv $n history 2>&1
		sv $n deploy shop --follow 2>&1
	)
	grep -q 'environment: .*may quote a secret' <<<"$said" || wrong "the roll-out lacks the warning on n$n: $said"
	! grep -E 'tiger|needs quotes' <<<"$said" || wrong "another user of n$n sees the file's values"
	! grep -rsE 'tiger|needs quotes' "$d/$n" --include='*log*' --include='*.jsonl' --include=rollouts.json ||
		wrong "n$n has recorded the file's values"
done
right "only the uploader sees the mistakes"
