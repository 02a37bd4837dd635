#!/bin/bash
# A user applies versions of a set whose workers have prepare_once. Each change of their options must run it once, with the new
# settings, before any worker changes. A failure must change nothing. A change of counts or placement, a plan and a rollback
# must not run it.
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
port=44310 nodes=2 login=$'username=ops\npassword=case-password' as='-u ops -p case-password'
for n in 1 2; do fleet_node $n cluster_secret=a-long-secret-that-only-this-case-uses </dev/null; done
mkdir "$d/set"
cat >"$d/migrate" <<-X
	#!/bin/sh
	echo "migrating \$1 with \$KEY"
	[ ! -e $d/hold ] || while [ ! -e $d/seen ]; do sleep 0.1; done
	echo "\$1 \$RELEASE" >>$d/log
	sleep 1000 &
	echo \$! >$d/leftover
	[ "\$KEY \$PWD \$(ulimit -n)" = "database-password $d/set 77" ] && [ "\$1 \$RELEASE" != "schema broken" ]
X
chmod +x "$d/migrate"
# pipe RELEASE LINES...: writes the set. LINES go to the workers.
pipe() {
	cat >"$d/set/pipe.conf" <<-X
		[program-default]
		environment=RELEASE=$1
		startsecs=0
		directory=$d/set
		rlimit_nofile=77
		[group:pipe]
		programs=indexer,worker
		[program:indexer]
		command=sleep 1000
		prepare_once=$d/migrate index
		[program:worker]
		command=sh -c "echo worker \$RELEASE >>$d/log; exec sleep 1000"
		prepare_once=$d/migrate schema
		priority=1
	X
	printf '%s\n' "${@:2}" >>"$d/set/pipe.conf"
	: >"$d/log"
}
apply() { at 2 apply --yes --soak 0 "$@"; }
pids() { at 1 status --nodes all | grep -oE 'pid [0-9]+' | sort | xargs; }
cluster
printf database-password | at 1 secret set pipe KEY >/dev/null

pipe 1 replicas=1 nodes=n1
ends_with 3 'prepare_once of pipe:worker runs on n1.*prepare_once of pipe:indexer runs on n1' apply --plan "$d/set"
log_is ''
touch "$d/hold"
apply "$d/set" >"$d/said" &
client=$!
soon grep -q '^n1 | migrating schema' "$d/said" || wrong "apply does not show the output of a running migration: $(<"$d/said")"
touch "$d/seen"
wait $client || wrong "the first apply fails: $(tail -n 3 "$d/said")"
grep -r database-password "$d/said" "$d"/1/*/sets/main/logs && wrong "the output of the migration shows a secret"
log_is 'schema 1,index 1,worker 1'
grep -s '^State:.*sleeping' "/proc/$(<"$d/leftover")/status" && wrong "a child of the migration is still running"

before=$(pids)
pipe broken replicas=2
ends_with 1 'prepare_once of pipe:worker: exit status 1.*withdrawn' apply "$d/set"
log_is 'schema broken'
[ "$(pids)" = "$before" ] || wrong "the failed migration has changed the processes from $before to $(pids)"

pipe 1 replicas=2 nodes=n2 max_unavailable=2
ends_with 0 '' apply "$d/set"
log_is 'worker 1,worker 1'

pipe 1 replicas=2 nodes=n2 max_unavailable=2
sed -i 's/migrate schema/migrate columns/' "$d/set/pipe.conf"
ends_with 0 'runs on n2' apply "$d/set"
log_is 'columns 1,worker 1,worker 1'

: >"$d/log"
ends_with 0 '' apply --back
log_is 'worker 1,worker 1'

pipe 2 replicas=1 nodes=n3
ends_with 1 'no node' apply "$d/set"
pipe 2 prepare_timeout=0.2
rm "$d/seen"
ends_with 1 'timed out after 200ms' apply "$d/set"
log_is ''
right "the migrations ran once for each change of options, in order, and before the workers"
