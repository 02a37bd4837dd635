#!/bin/bash
# A user runs "supervisorctl tail" on a coloured log. The colours should arrive as the program wrote them.
# Sources: Supervisor/supervisor#85, #1293
. "$(dirname "$0")/../lib.bash"
conf <<'X'
[program:web]
command=sh -c 'printf "\033[31mred\033[0m\n"; exec sleep 1000'
startsecs=0
X
up
soon grep -rq --include='web-stdout*' red "$d" || timed_out "the program has written nothing"
said=$(ctl tail web)
[ "$said" = $'\e[31mred\e[0m' ] && right "tail keeps the colours"
wrong "tail prints $(cat -v <<<"$said")"
