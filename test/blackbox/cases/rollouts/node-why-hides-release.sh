#!/bin/bash
# A program crashes again and again since a deploy. "why" should lead to the release: by the word, or by the name of its file.
. "$(dirname "$0")/../lib.bash"
mkdir "$d/srv" "$d/one" "$d/two"
conf <<X
[release:shop]
path=$d/srv
user=$(id -un)
programs=web
[program:web]
command=$d/srv/current/web
autorestart=true
startretries=0
X
printf '#!/bin/sh\nexec sleep 1000\n' >"$d/one/web"
printf '#!/bin/sh\nuntil [ -e %s/traffic ]; do sleep 0.1; done; sleep 1.5; echo no such column; exit 1\n' "$d" >"$d/two/web"
chmod +x "$d"/{one,two}/web
tar -C "$d" -czf "$d/shop-1.5.tgz" two
up
ctl deploy shop "$d/one" --soak 0 >"$d/o" && ctl deploy shop "$d/shop-1.5.tgz" --soak 0 >"$d/o" || untried "$(tail -n 1 "$d/o")"
touch "$d/traffic"
soon eval 'ctl why web | grep -q flapping' || untried "web does not flap"
ctl why web | sed "s|$d/srv[^ ]*||g" >"$d/why"
grep -qiE 'release|deploy|shop-1\.5' "$d/why" && right "why names the release"
wrong "why has $(wc -l <"$d/why") lines and none names the release; the last is: $(tail -n 1 "$d/why")"
