#!/bin/bash
# npm, Bundler and Caddy write below HOME. Like www-data, the app's user cannot write the home folder of its account.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
[ "$(id -u)" = 0 ] || skip "needs root"
nodes=1 drop=''
unset HOME # as under systemd
app v1 <<X
[app:shop]
path=$d/srv
user=nobody
prepare=./bin/cache
[program:web]
command=sh -c "./bin/cache && exec ./bin/web"
X
# shellcheck disable=SC2016 # The script expands HOME.
script v1/bin/cache 'mkdir -p "${HOME:?}/.npm"'
bare
said=$(ship 1 v1 2>&1) || wrong "the app has no HOME that it can write: $(grep -m 1 -E 'mkdir|HOME' <<<"$said")"
must 0 sv 1 run shop -- ./bin/cache </dev/null
right "prepare, programs and run can write below HOME"
