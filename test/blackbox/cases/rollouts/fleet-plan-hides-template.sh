#!/bin/bash
# A set changes a template, which rewrites a file on each node. The plan must not say "no change" and nothing else.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/set"
conf fleet=true </dev/null
up
printf '[template:t]\nsource=t.tmpl\ntarget=%%(here)s/target\ncheck=/bin/grep -q valid %%(here)s/target\n[program:p]\ncommand=sleep 1000\n' >"$d/set/a.conf"
echo valid 1 >"$d/set/t.tmpl"
ctl apply "$d/set" --yes --soak 0 >/dev/null
soon grep -q valid "$d/target" || untried "the template is not written"
echo valid 2 >"$d/set/t.tmpl"
[ "$CONTROL" ] && echo environment=A=1 >>"$d/set/a.conf"
ctl apply --plan "$d/set" >"$d/o"
grep -qv 'no change$' "$d/o" && right "the plan shows a change"
wrong "the plan is: $(cat "$d/o")"
