#!/bin/bash
# A pipeline's checkout has a Git LFS pointer in place of a picture. The deploy is refused until the picture is there.
# needs: git
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
mkdir shop
printf '%s\n' '[app:shop]' gitignore=true '[program:web]' 'command=sleep 1000' >shop/supvisors.conf
echo '*.png filter=lfs diff=lfs merge=lfs -text' >shop/.gitattributes
printf 'version https://git-lfs.github.com/spec/v1\noid sha256:%064d\nsize 8\n' 0 >shop/logo.png
git -C shop init -q
git -C shop add -A
git -C shop -c user.name=Ann -c user.email=ann@example.test commit -qm first
bare
must 1 ship 1 shop
[[ $said == *logo.png*'git lfs pull'*exclude* ]] || wrong "the refusal lacks the file or the advice: $said"
echo picture >shop/logo.png
must 0 ship 1 shop
[[ $said != *logo.png* ]] || wrong "a complete checkout gets a warning: $said"
right "only the complete checkout is deployed"
