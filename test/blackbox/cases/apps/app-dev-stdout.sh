#!/bin/bash
# nginx and php-fpm open /dev/stdout and /proc/self/fd/2 by name to write their logs. The daemon is root, and the app is not.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
[ "$(id -u)" = 0 ] || skip "needs root"
nodes=1 drop='' user=nobody
app v1 <<X
[app:shop]
path=$d/srv
user=$user
[program:web]
command=./bin/start
X
script v1/bin/start 'echo access >>/dev/stdout && echo error >>/proc/self/fd/2 && exec ./bin/web'
bare
said=$(ship 1 v1 2>&1) || wrong "the program cannot open its own output: $(grep -m 1 -i denied <<<"$said" | xargs)"
logged() { sv 1 logs 'shop:*' | grep -q access; }
await "the line is not in the log" logged
right "a program can open its output by name"
