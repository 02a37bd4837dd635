#!/bin/bash
# A file of env_files has a comment after a quoted value, a key of several lines, and a line that is no assignment.
# The program should get whole values. Both check and the log should name the bad line without showing it.
. "$(dirname "$0")/../lib.bash"
printf 'TOKEN="abc" # of the shop\nKEY="BEGIN\nxyz==\nEND"\nhunter2\n' >"$d/app.env"
conf <<C
[program:app]
command=/bin/sh -c 'echo "[\$TOKEN]" [\$KEY] >$d/seen; exec sleep 100'
env_files=$d/app.env
C
check >"$d/check.out"
grep -q 'app\.env:5: the line is not' "$d/check.out" || wrong "check does not name line 5"
up
soon test -s "$d/seen"
[ "$(cat "$d/seen")" = '[abc] [BEGIN xyz== END]' ] || wrong "the program gets $(cat "$d/seen")"
soon grep -q 'app\.env:5: the line is not' "$d/d.log" || wrong "the log does not name line 5"
grep -q hunter2 "$d/check.out" "$d/d.log" && wrong "a message shows the line"
right "the values are whole, and the bad line is named"
