#!/bin/bash
# The next set has a template that its own check refuses. apply must fail and withdraw the set. CONTROL=1 makes a change
# that the check accepts, and expects 0.
. "$(dirname "$0")/../lib.bash"
conf fleet=true </dev/null
mkdir "$d/set"
echo 'good {{node}}' >"$d/set/proxy.tmpl"
printf '[template:proxy]\nsource=proxy.tmpl\ntarget=%s/proxy.cfg\ncheck=grep -q good %s/proxy.cfg\n[program:proxy]\ncommand=sleep 1000\n' "$d" "$d" >"$d/set/a.conf"
up
ctl apply --yes --soak 0 "$d/set" >/dev/null
soon grep -q good "$d/proxy.cfg" || untried "the target is not written"
echo "${CONTROL:+good }typo {{node}}" >"$d/set/proxy.tmpl"
if [ "$CONTROL" ]; then
	ends_with 0 'set 2 is in use' ctl apply --yes --soak 3 "$d/set"
	right "a good template is applied"
fi
ends_with 1 'template:proxy is not applied: check: exit status 1.*set 2 is withdrawn; set 1 is in use' \
	ctl apply --yes --soak 3 "$d/set"
right "apply withdraws the set"
