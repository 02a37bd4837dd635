#!/bin/bash
# Each host runs its own cache, and an api that depends on it. The cache of another host must not satisfy the api,
# unless the local cache is disabled.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
for n in 1 2; do
	script "$d/cache$n" "[ ! -e $d/broken$n ] || exit 1; sleep 0.3; echo cache >>$d/flags/$n; echo ready; exec sleep 1000"
	member $n <<X
[program:api]
command=sh -c 'echo api >>$d/flags/$n; echo ready; exec sleep 1000'
ready_check=log:ready
restart_with=cache
[program:cache]
command=$d/cache$n
ready_check=log:ready
startretries=0
X
done
touch "$d/broken2"
form
shows() { sock "$1" status "$2" | grep -q "$3"; }
await "the cache of n1 does not run" shows 1 cache RUNNING
await "api on n2 does not wait for its failed cache" shows 2 api 'waiting for cache (FATAL)'
rm "$d/broken2"
# starts LINES COMMAND... requires that the command starts these programs of n2, in this order.
starts() {
	must 0 sock 2 "${@:2}"
	await "api does not run after ${*:2}" shows 2 api RUNNING
	[ "$(xargs <"$d/flags/2")" = "$1" ] || wrong "${*:2} has started '$(xargs <"$d/flags/2")', and not '$1'"
	rm -f "$d/flags/2"
}
starts 'cache api' start cache
starts 'cache api' restart all
must 0 sock 2 stop all
starts 'cache api' start api
must 0 sock 2 stop cache
await "api has not waited for the stopped cache of its host" shows 2 api 'waiting for cache (STOPPED)'
starts 'cache api' start cache
must 0 sock 2 stop api
must 0 sv 2 disable cache
starts api start api
right "api waits for the cache of its host, unless that is disabled"
