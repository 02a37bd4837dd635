#!/bin/bash
# A user writes depend=db, and the programs start all at once. "supvisors check" should name the option that does what
# the user wants: depends_on.
# Source: 1995chen/dnf, whose files have this option 24 times
. "$(dirname "$0")/../lib.bash"
for option in depend depends; do
	conf <<<$'[program:db]\ncommand=sleep 1000\n[program:web]\ncommand=sleep 1000\n'"$option=db"
	said=$(check | grep -w "$option" | head -n 1)
	grep -q depends_on <<<"$said" || wrong "for $option=db check says: ${said##*\] }"
done
right "${said##*\] }"
