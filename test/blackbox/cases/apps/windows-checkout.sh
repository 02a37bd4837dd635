#!/bin/bash
# With the settings of Git for Windows, a clone has CRLF, a text file for a link, and no executable bits, also in its
# submodule. The app must get what was committed, and a later edit with LF.
# needs: git
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
export GIT_CONFIG_GLOBAL=$d/gitconfig GIT_CONFIG_NOSYSTEM=1
printf '%s\n' '[user]' name=Ann email=ann@example.test '[protocol "file"]' allow=always >gitconfig
commit() { { git -C "$1" add . && git -C "$1" commit -qm First; } || untried "Git cannot commit"; }
nodes=1
git init -q theme
echo 'body{}' >theme/site.css
ln -s site.css theme/print.css
commit theme
app origin <<X
[app:shop]
gitignore=true
[program:web]
command=./start
X
script origin/start $'export APP_MODE=production\nexec bin/web'
git init -q origin
git -C origin submodule -q add "$d/theme"
commit origin
printf '%s\n' '[core]' autocrlf=true symlinks=false >>gitconfig
git clone -q --recurse-submodules origin v1
git -C v1 config core.filemode false
chmod -x v1/start v1/bin/web
{ grep -q $'\r' v1/start && [ ! -L v1/theme/print.css ]; } || untried "Git has converted nothing"

bare
must 0 ship 1 v1
[[ $said != *warning* ]] || wrong "the deploy of a clean checkout says: $said"
await "APP_MODE is not production" all_have web APP_MODE production
diff -r --no-dereference -x .git origin "$(fact "$(pid_of web)" cwd)" || wrong "the app differs from the commit"
must 0 sv 1 deploy "$d/origin" --plan
sed -i s/production/staging/ v1/start
must 0 ship 1 v1
await "after an edit, APP_MODE is not staging" all_have web APP_MODE staging
right "the app has the files as Git would store them"
