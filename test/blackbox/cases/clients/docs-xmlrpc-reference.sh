#!/bin/bash
# The README names the APIs, and the reference has every method that a node of a cluster serves.
root=$(realpath "$(dirname "$0")/../../../..")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
bare
methods=$(get port+1 /system/listMethods | grep -oE '[a-z]+\.\w+')
[ -n "$methods" ] || untried "the node lists no methods"
for method in $methods; do
	grep -qxF "### $method" "$root"/docs/reference/api/{xml-rpc,ops}.md || wrong "the reference lacks $method"
done
for word in XML-RPC REST Prometheus; do
	grep -qw "$word" "$root/README.md" || wrong "the README lacks $word"
done
right "the README and the manual name the interfaces"
