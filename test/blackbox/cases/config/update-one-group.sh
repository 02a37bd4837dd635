#!/bin/bash
# From Supervisor/supervisor#1713 (2026, open): "update group1" fails because another group has a mistake.
# Supervisor 4.2.5: wrong.
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:a]\ncommand=sleep 60\n[group:one]\nprograms=a'
up
sed -i 's/^command=sleep 60/command=sleep 61/' "$d/s.conf"
printf '[group:two]\nprograms=missing\n' >>"$d/s.conf"
out=$(ctl update one 2>&1) && {
	echo "right: $(tr '\n' ' ' <<<"$out")"
	exit 0
}
echo "wrong: update one says: $out"
exit 1
