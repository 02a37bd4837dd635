#!/bin/bash
# A set brings a template and the program that reads its target, as nginx does. The target must be there when the program starts.
# CONTROL=1 applies the template in a set of its own first.
. "$(dirname "$0")/../lib.bash"
conf fleet=true </dev/null
mkdir "$d/set"
echo 'node {{node}}' >"$d/set/proxy.tmpl"
printf '[template:proxy]\nsource=proxy.tmpl\ntarget=%s/proxy.cfg\n' "$d" >"$d/set/a.conf"
up
[ "$CONTROL" ] && {
	ctl apply --yes --soak 0 "$d/set" >/dev/null
	soon test -s "$d/proxy.cfg"
}
printf '[program:proxy]\ncommand=sh -c "cat %s/proxy.cfg && exec sleep 1000"\n' "$d" >>"$d/set/a.conf"
said=$(ctl apply --yes --soak 1 "$d/set") || wrong "apply fails: $(tail -n 3 <<<"$said" | xargs)"
reach proxy RUNNING
right "the program has found its file"
