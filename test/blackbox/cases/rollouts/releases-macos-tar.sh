#!/bin/bash
# tar of macOS puts ._NAME beside each file or folder that has extended attributes, also beside the folder at the top. That folder must still be left out.
# With CONTROL=1 the trigger is left out.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../rollouts.bash"
mkdir "$d/srv"
conf <<X
[release:shop]
path=%(here)s/srv
[group:shop]
programs=web
[program:web]
command=%(here)s/srv/current/bin/web
directory=%(here)s/srv/current
X
up
release shop
printf '\0\5\26\7\0\2\0\0Mac OS X        ' >"$d/._shop"
cp "$d/._shop" "$d/shop/._version"
members=(._shop shop)
[ "$CONTROL" ] && members=(shop)
tar -C "$d" -czf "$d/shop.tgz" "${members[@]}"
ctl deploy shop "$d/shop.tgz" --soak 0 >"$d/o" && is shop:web RUNNING && right "the release runs"
wrong "$(sed -n 3p "$d/o" | sed "s,$d,,")"
