#!/bin/bash
# process-compose expands ${NAME} in .env, and the daemon does not. The import should name that line, and a comment
# after a value should not reach the program.
. "$(dirname "$0")/../lib.bash"
cat >"$d/.env" <<'X'
HOST=db
URL=pg://${HOST}/shop
PORT=8080 # web
X
cat >"$d/process-compose.yaml" <<X
processes:
  app:
    command: echo "\$PORT" >$d/seen; sleep 100
X
"$SUPERVISORD" import "$d/process-compose.yaml" >"$d/i.conf" && wrong "the import ended with 0"
grep -q '^; differs: \.env.*line 2$' "$d/i.conf" || wrong "the import does not name line 2 of .env"
conf <"$d/i.conf"
up
soon test -s "$d/seen"
[ "$(cat "$d/seen")" = 8080 ] || wrong "the program gets $(cat "$d/seen")"
right "the reference is reported, and the comment is dropped"
