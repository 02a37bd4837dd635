#!/bin/bash
# Scripts read the commands of Supervisor and Supvisors with 2>&1, so only a terminal gets advice.
. "$(dirname "$0")/../lib.bash"
port=21970 nodes=1
node 1 <<<$'[group:g]\nprograms=one\n[program:one]\ncommand=sleep 1000'
cluster
for line in 'status g' 'start one' 'pid one' 'tail one' restart_sequence statsu help 'help status' 'help conciliate'; do
	read -ra words <<<"$line"
	client=("$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" "${words[@]}")
	said=$("${client[@]}" 2>"$d/stderr" </dev/null)
	[ -n "$said" ] || wrong "'$line' prints nothing on standard output"
	[ ! -s "$d/stderr" ] || wrong "a script gets advice from '$line': $(grep -m1 . "$d/stderr")"
	[ "$(on_terminal "${client[@]}" | wc -w)" -gt "$(wc -w <<<"$said")" ] || wrong "a terminal gets no advice from '$line'"
done
right "only a terminal gets advice"
