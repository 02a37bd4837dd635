#!/bin/bash
# A user deploys an app with a build and a migration. Only the build should get a lower priority for the processor and the
# disk, and be the first to be killed for memory. A build that is killed for another reason should not blame the memory.
# needs: ionice
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
bare
app one <<'X'
[app:shop]
prepare=bin/report prepare
prepare_once=bin/report migration
[program:web]
command=sh -c 'bin/report web; exec sleep 1000'
X
script "$d/one/bin/report" 'echo "$(nice), $(ionice), $(cat /proc/self/oom_score_adj)" >'"$d"'/flags/$1
cut -d" " -f3 /proc/self/autogroup >'"$d"'/flags/$1.session
ps -o sid= -p $$ >'"$d"'/flags/$1.sid'
"$d/one/bin/report" normal
must 0 ship 1 one
await "the replica has not reported" test -s flags/web.sid
want="$(nice -n 10 nice), best-effort: prio 7, 1000"
[ "$(cat flags/prepare)" = "$want" ] || wrong "prepare has '$(cat flags/prepare)', not '$want'"
if [ -e /proc/self/autogroup ] && ! cmp -s flags/{prepare,web}.sid; then
	grep -qx 10 flags/prepare.session || wrong "prepare has a session of its own, with the normal weight"
fi
for name in migration web; do
	cmp -s flags/normal flags/$name || wrong "the $name has '$(cat flags/$name)', not '$(cat flags/normal)'"
done

script "$d/one/bin/report" 'kill -9 $$'
kills=$(grep oom_kill /proc/vmstat)
must 1 ship 1 one
[[ $said != *memory* || $(grep oom_kill /proc/vmstat) != "$kills" ]] || wrong "the memory is blamed: $said"
right "only prepare yields: $want"
