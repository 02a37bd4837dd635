#!/bin/bash
# A program cannot run twice, so its spare fails. No process of the app stops, not even for its template. --force and max_per_node=1 both help.
# needs: root curl ip ss unshare flock
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
single() {
	version "$1" '' "$2" "restart_on_change=$d/flags/settings" '[program:worker]' "command=$d/probe" priority=1 \
		'[template:settings]' source=settings.tmpl "target=$d/flags/settings"
	echo "$1" >"$d/$1/settings.tmpl"
	sed -i "s|^command=./bin/web|command=flock -Fn $d/locks/single ./bin/web|" "$d/$1/supvisors.conf"
}
says() { grep -qF -e "$1" <<<"$said" || wrong "deploy does not say '$1': $said"; }
single v1
single v2
single v3 max_per_node=1
gates
form
launch v1
await "the worker does not start" runs worker 1
before=$(live)
must 1 ship 1 v2
says max_per_node=1
says --force
now "the failed spare has cost a process" test "$(live)" = "$before"
must 0 ship 1 v2 --force
says 'continues without the spare'
now "--force does not bring the version" runs web 1 v2
must 0 ship 1 v3
[[ $said != *spare* ]] || wrong "the file declines the spare, but deploy mentions it: $said"
now "max_per_node=1 does not bring the version" runs web 1 v3
right "a failed spare kept all pids, and both remedies work"
