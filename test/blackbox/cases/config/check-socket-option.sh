#!/bin/bash
# A user writes socket=tcp://localhost:8000 into [program:asgi], for "daphne --fd 0". "supvisors check" should name the
# section that this option belongs to, [fcgi-program:x].
# Sources: django/daphne#263, #321
. "$(dirname "$0")/../lib.bash"
conf <<<$'[program:asgi]\nsocket=tcp://127.0.0.1:41502\ncommand=daphne --fd 0 site.asgi:application'
said=$(check | grep -w socket | head -n 1)
grep -q 'fcgi-program' <<<"$said" && right "${said##*\] }"
wrong "check says: ${said##*\] }"
