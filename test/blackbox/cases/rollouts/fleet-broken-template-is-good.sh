#!/bin/bash
# The next set has a template that its own check refuses. apply must not end with 0. CONTROL=1 makes a change that the check accepts, and expects 0.
. "$(dirname "$0")/../lib.bash"
conf fleet=true </dev/null
mkdir "$d/set"
echo 'good {{node}}' >"$d/set/proxy.tmpl"
printf '[template:proxy]\nsource=proxy.tmpl\ntarget=%s/proxy.cfg\ncheck=grep -q good %s/proxy.cfg\n[program:proxy]\ncommand=sleep 1000\n' "$d" "$d" >"$d/set/a.conf"
up
ctl apply --yes --soak 0 "$d/set" >/dev/null
soon grep -q good "$d/proxy.cfg" || untried "the target is not written"
echo "${CONTROL:+good }typo {{node}}" >"$d/set/proxy.tmpl"
said=$(ctl apply --yes --soak 3 "$d/set")
status=$?
[ "$CONTROL" ] && [ $status = 0 ] && right "a good template is applied"
[ $status = 0 ] && {
	sleep 2
	wrong "apply ends with 0 and '$(tail -n 1 <<<"$said")', but doctor says: $(ctl doctor | head -n 1)"
}
right "apply fails: $(tail -n 2 <<<"$said" | xargs)"
