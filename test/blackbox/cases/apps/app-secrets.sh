#!/bin/bash
# Secrets are set before the first deploy, reach all programs and commands, count from the next start on, and show nowhere.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=3
for v in v1 v2; do app $v <<X
[app:shop]
soak=1
prepare_once=sh -c 'printenv DB_PASSWORD >$d/flags/migrated'
[program:web]
command=./bin/web say=$v
replicas=3
X
done
password='tiger-7Qx %(here)s "$HOME", a=b'
key=$(
	echo BEGIN-9Zk
	seq 10000 21000
)
key=${key:0:65533}END
put() { printf %s "$3" | sock "$1" secret set shop "$2"; }
bare
must 0 put 1 DB_PASSWORD "$password"
said=$(put 2 TLS_KEY "$key" 2>&1) || wrong "a secret of 64 KiB with several lines is refused: $(tail -n 1 <<<"$said")"
must 0 ship 3 v1
now "web is not on each node" on web "n1 n2 n3"
now "not all replicas have the password as it was given" all_have web DB_PASSWORD "$password"
all_have web TLS_KEY "$key" || wrong "not all replicas have the long secret as it was given"
[ "$(<"$d/flags/migrated")" = "$password" ] || wrong "prepare_once does not get the secret"
must 0 sv 3 secret list shop
grep -q DB_PASSWORD <<<"$said" && grep -q TLS_KEY <<<"$said" || wrong "secret list lacks a name: $said"
before=$(live)
must 0 put 3 DB_PASSWORD lion-4Rw
must 0 sv 1 secret rm shop TLS_KEY
sleep 2
now "a change of secrets has restarted replicas" kept "$before"
for n in 1 2 3; do
	for command in 'secret list shop' 'apps -o json' 'releases shop' "deploy $d/v2 --plan" "deploy $d/v2 --plan -o json" 'history -o json' 'audit export' \
		'status -o json' 'why shop:web_0' doctor maintail; do
		# shellcheck disable=SC2086 # The variable holds several words.
		! sv $n $command 2>&1 | grep -qE 'tiger-7Qx|lion-4Rw|BEGIN-9Zk' || wrong "'$command' on n$n shows a secret"
	done
	# shellcheck disable=SC2013 # The names have no blanks.
	for file in $(grep -rlE 'tiger-7Qx|lion-4Rw|BEGIN-9Zk' "$d/$n"); do
		[ "$(stat -c %a "$file")" = 600 ] || wrong "${file#"$d"/} has a secret and the mode $(stat -c %a "$file")"
	done
done
lists_mixed() { sv 3 apps | grep -q "$1.*change of secrets"; }
! lists_mixed || wrong "apps lists replicas that all have the same secrets"
must 0 sv 2 restart shop:web_0
await "apps does not list the replicas with the old secrets" lists_mixed '2 of 3'
must 0 sv 2 restart shop:web
await "the warning outlasts the restart" eval '! lists_mixed'
await "web does not run again" runs web 3
now "after a restart, not all replicas have the new password" all_have web DB_PASSWORD lion-4Rw
for p in $(pid_of web); do ! fact "$p" TLS_KEY >/dev/null || wrong "a removed secret is still passed"; done
right "secrets reach programs and commands unchanged, and nothing shows them"
