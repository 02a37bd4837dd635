#!/bin/bash
# run is like a local command, in the program's folder and environment, on a node that the client does not talk to.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
app v1 <<X
[app:shop]
environment=DATABASE="orders"
[program:web]
command=./bin/web
replicas=2
environment=ROLE="web"
X
script "$d/v1/bin/task" "trap 'echo cleaned; exit 5' TERM; echo \$\$ >$d/flags/task; for i in \$(seq 300); do sleep 0.1; done"
bare
must 0 ship 1 v1
before=$(live)
must 0 eval 'printf hush | sock 1 secret set shop TOKEN'
there() { sv 1 run shop:web --nodes n2 -- "$@"; }
got=$(there sh -c 'echo "$CASE_NODE $DATABASE $ROLE $TOKEN $SUPERVISOR_RELEASE $(pwd -P)"' 2>"$d/err" </dev/null)
[ "$got" = "n2 orders web hush 1 $(fact "$(live web | awk '$2 == "n2" {print $6}')" cwd)" ] || wrong "run has node, variables and folder '$got' $(tail -n 1 "$d/err")"
got=$(sv 2 run shop -- sh -c 'echo "$DATABASE $TOKEN"' 2>/dev/null </dev/null)
[ "$got" = "orders hush" ] || wrong "run without a program printed '$got'"
got=$(there printf '[%s]' 'two words' '' --help '%(here)s' '$HOME' 2>/dev/null </dev/null)
[ "$got" = '[two words][][--help][%(here)s][$HOME]' ] || wrong "the arguments arrive as $got"
there sh -c 'echo result; echo complaint >&2; exit 7' >"$d/stdout" 2>"$d/stderr" </dev/null
status=$?
[ "$status $(<"$d/stdout")" = "7 result" ] && grep -q complaint "$d/stderr" || wrong "status $status, stdout '$(<"$d/stdout")', stderr '$(<"$d/stderr")'"
head -c 20000000 /dev/urandom >"$d/dump"
# shellcheck disable=SC2094 # Both commands only read the file.
there cat <"$d/dump" 2>/dev/null | cmp -s - "$d/dump" || wrong "20 MB do not pass through stdin and stdout unchanged"
must '[1-9][0-9]*' there ./bin/missing </dev/null
# shellcheck disable=SC2086 # The variable holds several words.
"$SUPERVISORCTL" -s "http://127.0.0.1:$((port + 1))" $as run shop:web --nodes n2 -- ./bin/task >"$d/stdout" 2>&1 </dev/null &
client=$!
await "the task does not start" test -s "$d/flags/task"
kill -TERM $client
await "the client does not end after SIGTERM" dead $client
wait $client
status=$?
[ $status = 5 ] && grep -q cleaned "$d/stdout" || wrong "SIGTERM does not reach the command: status $status, output '$(<"$d/stdout")'"
now "run has restarted replicas" kept "$before"
now "apps is not what runs" honest 1
right "run passes environment, arguments, streams, status and signals"
