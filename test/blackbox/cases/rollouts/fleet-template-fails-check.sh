#!/bin/bash
# A set changes a template, and the check of the template refuses the result. apply must not call the node good.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/set"
conf fleet=true </dev/null
up
printf '[template:t]\nsource=t.tmpl\ntarget=%%(here)s/target\ncheck=/bin/grep -q valid %%(here)s/target\n[program:p]\ncommand=sleep 1000\n' >"$d/set/a.conf"
echo valid 1 >"$d/set/t.tmpl"
ctl apply "$d/set" --yes --soak 0 >/dev/null
soon grep -q valid "$d/target" || untried "the template is not written"
echo "$([ "$CONTROL" ] && echo '{{') broken" >"$d/set/t.tmpl"
failure='template:t is not applied: check: exit status 1.*set 2 is withdrawn; set 1 is in use'
[ -z "$CONTROL" ] || failure='function "broken" not defined'
ends_with 1 "$failure" ctl apply "$d/set" --yes --soak 3
right "apply fails and says why"
