#!/bin/bash
# A set has a template with a misspelt field. docs/advanced/sets.md: one node tries each change before the others get it. apply must not end with status 0
# while the target stays as it was. CONTROL=1 leaves the mistake out.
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
ctl apply --yes --soak 3 "$d/set" >"$d/apply" || {
	grep -qi upstreams "$d/apply" && right "apply fails and names the template"
	untried "$(tail -n 1 "$d/apply")"
}
soon grep -q 127.0.0.1 "$d/upstreams" || timed_out "apply says '$(tail -n 1 "$d/apply")' with status 0, and the template is not applied"
right "the template is applied"
