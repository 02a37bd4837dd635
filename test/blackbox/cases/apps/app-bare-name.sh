#!/bin/bash
# The name of an app or a program works in place of a process name, on any node, and shows a limited user only what is permitted.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
app v1 <<X
[app:shop]
[program:web]
command=./bin/web
replicas=2
[program:worker]
command=./bin/web
X
app v2 <<X
[app:blog]
[program:blog]
command=./bin/web
[program:mailer]
command=./bin/web
X
members <<X
[user:wanda]
password=pw
role=operate
programs=shop:worker_*
X
form
must 0 ship 1 v1
must 0 ship 1 v2
holder=$(node_of worker)
n=$(other "$holder")

# names STATUS REPLICAS COMMAND...: the command ends with this status, and its output names exactly these replicas.
names() {
	must "$1" "${@:3}"
	[ "$(grep -oE '(web|worker|blog|mailer)_[0-9]' <<<"$said" | sort -u | xargs)" = "$2" ] || wrong "'${*:3}' should name $2: $said"
}
wanda() { as='-u wanda -p pw' sv "$n" "$@"; }
rest() { curl -s --noproxy '*' -m 60 -u "$1" "http://127.0.0.1:$((port + $2))$3" "${@:4}"; }
context=$(sock 1 token create laptop --role operate --login --insecure 2>/dev/null) || wrong "token create makes no login"
laptop() { SUPVISORS_LOGIN=$context timeout 75 "$SUPERVISORCTL" "$@"; }
all='web_0 web_1 worker_0' admin=ops:case-password

for line in status 'status -o wide' 'status -o json' 'status --nodes all' sstatus logs tail why 'history --nodes all' 'signal CONT'; do
	read -ra words <<<"$line"
	names 0 "$all" sv "$n" "${words[@]}" shop
	names 0 "$all" laptop "${words[@]}" shop
	names 0 worker_0 wanda "${words[@]}" shop
	names 0 'web_0 web_1' sv "$n" "${words[@]}" shop:web
done
for route in /ops/why/shop '/ops/status?nodes=all&names=shop' '/ops/logs?nodes=all&names=shop' /supervisor/getProcessInfo/shop; do
	names 0 "$all" rest $admin "$n" "$route"
	names 0 worker_0 rest wanda:pw "$n" "$route"
done
names 0 "$all" sv "$n" clear shop
names 1 "$all" sv "$n" fg shop
names 0 'blog_0 mailer_0' sv "$n" status '!shop'
names 0 blog_0 sv "$n" status blog
names 0 worker_0 sv "$holder" local_status shop:worker
names 0 worker_0 sv "$n" why shop:worker --nodes "n$holder"
[ "$(sv "$n" pid shop 2>/dev/null | xargs)" = "$(pid_of '(web|worker)')" ] || wrong "pid shop: $(sv "$n" pid shop 2>&1)"
must 0 rest $admin "$holder" /supervisor/signalProcess/shop/USR1 -f -X POST
await "the signal does not reach the worker" seen usr1 worker

victim=$(pid_of web_0) crashed=$(node_of web_0)
kill -9 "$victim"
reports() { "$@" 2>&1 | grep -qw "$victim"; }
for name in shop shop:web; do
	await "crash $name does not show the crash on another node" reports sv "$(other "$crashed")" crash $name
	now "crash $name fails in a context" reports laptop crash $name
	now "ops.crash does not take $name" reports rest $admin "$crashed" /ops/crash/$name
done
names 1 '' wanda crash shop
names 0 '' rest wanda:pw "$crashed" /ops/crash/shop
right "the names of an app and of a program select their replicas"
