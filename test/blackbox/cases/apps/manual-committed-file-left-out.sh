#!/bin/bash
# A project has committed static/lib/chart.js, and its .gitignore has "lib/", as the usual one for Python does. After init
# and deploy, the host must have the file. deploy must refuse an empty submodule, and name a key that only the user's settings ignore.
# needs: git
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
export GIT_CONFIG_GLOBAL=$d/gitconfig
git config --global user.name Ann
git config --global user.email ann@example.test
git config --global core.excludesFile "$d/ignore"
echo '*.pem' >ignore
commit() { { git -C shop add -A && git -C shop commit -qm "$1"; } || untried "cannot commit"; }
mkdir -p shop/bin shop/static/lib shop/theme
probe shop/bin/web v1
touch shop/static/lib/chart.js shop/deploy-key.pem
echo 'worker: ./bin/web' >shop/Procfile
git -C shop init -q
commit first
git -C shop update-index --add --cacheinfo "160000,$(git -C shop rev-parse HEAD),theme"
printf '%s\n' __pycache__/ lib/ >shop/.gitignore
touch shop/static/lib/local.js
must 0 "$SUPERVISORCTL" init shop
commit "Stop using tiger-7Qx"
bare
must 0 sock 1 secret set shop KEY <<<tiger-7Qx
ends_with 1 'empty submodules: theme' ship 1 shop
git -C shop rm -q --cached theme
must 0 ship 1 shop
grep -q 'own Git settings leave out deploy-key.pem;' <<<"$said" || wrong "deploy does not name the key: $said"
await "worker does not run" runs worker 1
folder=$(fact "$(pid_of worker)" cwd)
[ -e "$folder/static/lib/chart.js" ] || wrong "the host lacks the committed file static/lib/chart.js"
for file in deploy-key.pem static/lib/local.js; do
	[ ! -e "$folder/$file" ] || wrong "the host has $file, which Git ignores"
done
must 0 sv 1 releases shop
grep -qF 'Stop using ***' <<<"$said" || wrong "the commit's subject is not masked: $said"
right "the host has the files that Git lists"
