#!/bin/bash
# From Supervisor/supervisor#371 and #646: a command that can never start (unclosed quote; FOO=1 cmd; cd x && y).
# "supvisors check" promises every problem with file and line; it says nothing and exits 0.
# Supervisor 4.2.5: has no check, so this fails there.
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:a]\ncommand=/bin/echo --text="not closed'
out=$("$SUPERVISORD" check -c "$d/s.conf" 2>&1)
rc=$?
[ $rc != 0 ] && grep -q 's\.conf:[0-9]' <<<"$out" && {
	echo "right: $out"
	exit 0
}
echo "wrong: check exits $rc with '$(head -c 80 <<<"$out")' for a command with an unclosed quote"
exit 1
