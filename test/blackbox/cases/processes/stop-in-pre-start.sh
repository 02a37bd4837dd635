#!/bin/bash
# A program fails twice, and the user stops it while its pre_start runs. The next start should have all its
# startretries, as docs/migrate/differences.md says.
. "$(dirname "$0")/../lib.bash"
# The third pre_start lasts until it is stopped.
cat >"$d/prepare" <<X
echo >>$d/prepared
[ \$(wc -l <$d/prepared) != 3 ] || exec sleep 1000
X
conf <<X
[program:web]
command=/bin/sh -c 'echo start >>$d/starts; exit 1'
pre_start=/bin/sh $d/prepare
startretries=2
autostart=false
X
up
ctl start web >/dev/null &
soon awk 'END { exit NR < 3 }' "$d/prepared" || untried "there is no third attempt"
soon eval 'ctl status web | grep pre_start' || untried "pre_start does not run"
ctl stop web >/dev/null
rm "$d/starts"
ctl start web >/dev/null
soon is web FATAL
[ "$(wc -l <"$d/starts")" = 3 ] && right "the next start has three attempts"
wrong "the next start has $(wc -l <"$d/starts") attempt(s), not 3 (startretries=2)"
