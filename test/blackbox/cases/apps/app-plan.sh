#!/bin/bash
# deploy --plan in a pipeline: status 3 with old and new values, 0 without a change, and nothing happens.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
version() { app "$1" <<X
[app:shop]
prepare=sh -c "echo x >>$d/flags/prepared"
[program:web]
command=./bin/web say=$2
replicas=2
$3
X
}
version v1 apple
version v2 cherry $'[program:mailer]\ncommand=./bin/web'
version code apple
version broken apple stopwaitsecs=soon
bare
must 3 sv 1 deploy "$d/v1" --plan
sleep 1
! seen begin && [ ! -e "$d/flags/prepared" ] || wrong "the plan of a first version has run something"
must 0 ship 1 v1
before=$(live)
rm "$d/flags/prepared"
must 0 sv 2 deploy "$d/v1" --plan
cp -a "$d/v1" "$d/modes"
chmod -R g+w "$d/modes"/*
must 0 sv 2 deploy "$d/modes" --plan
chmod u-w "$d/modes/bin/web"
mkdir "$d/modes/cache"
must 3 sv 2 deploy "$d/modes" --plan
for text in 'differs from' 'changed bin/web' 'added *cache/'; do grep -q "$text" <<<"$said" || wrong "the plan does not show '$text'"; done
must 3 sv 2 deploy "$d/v2" --plan
for word in apple cherry mailer; do grep -q $word <<<"$said" || wrong "the plan does not show '$word'"; done
json=$(sv 2 deploy "$d/v2" --plan -o json 2>/dev/null)
status=$?
[ $status = 3 ] && python3 -m json.tool <<<"$json" >/dev/null 2>&1 || wrong "--plan -o json ends with $status, or prints no JSON"
for word in apple cherry mailer; do grep -q $word <<<"$json" || wrong "the plan in JSON does not show '$word'"; done
must 3 sv 1 deploy "$d/code" --plan # only the code is another
must '1|2' sv 1 deploy "$d/broken" --plan
grep -q stopwaitsecs <<<"$said" || wrong "the plan does not name the wrong option"
quiet 2 "a plan has changed something"
now "a plan has changed something" kept "$before"
runs mailer 0 || wrong "a plan has started mailer"
[ ! -e "$d/flags/prepared" ] || wrong "a plan has run prepare"
must 0 ship 1 v2
now "the plans have used up numbers" told 1 'shop["version"] == 2'
right "the plan shows old and new, has the right statuses, and changes nothing"
