#!/bin/bash
# A set has a template with a misspelt field. docs/programs/replicas.md: one node tries each change before the others get
# it. apply must fail, name the field and leave the target as it was. CONTROL=1 leaves the mistake out.
. "$(dirname "$0")/../lib.bash"
conf fleet=true </dev/null
mkdir "$d/set"
echo old >"$d/upstreams"
cat >"$d/set/a.conf" <<X
[program:web]
command=sleep 1000
service=web:8080
[template:upstreams]
source=upstreams.tmpl
target=$d/upstreams

X
echo "{{range service \"web\"}}server {{.$([ "$CONTROL" ] && echo Address || echo Adress)}};{{end}}" >"$d/set/upstreams.tmpl"
up
if [ "$CONTROL" ]; then
	ends_with 0 'set 1 is in use' ctl apply --yes --soak 3 "$d/set"
	soon grep -q 127.0.0.1 "$d/upstreams" || timed_out "the template is not applied"
	right "the template is applied"
fi
ends_with 1 "\[template:upstreams\] source: .*can't evaluate field Adress" ctl apply --yes --soak 3 "$d/set"
[ "$(<"$d/upstreams")" = old ] || wrong "the target has changed: $(<"$d/upstreams")"
right "apply fails and names the template"
