#!/bin/bash
# With the file that init writes, the app gets a committed database. A deploy lists the paths that Git ignores for the
# first version and when the list changes, from any checkout.
# needs: root curl git ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
is_quiet() { [[ $said != *'Git ignores'* ]] || wrong "$1 lists ignored paths: $said"; }
mkdir -p shop/{node_modules,dist,notes}
echo "web: python3 -m http.server -b 127.0.0.1 \$PORT" >shop/Procfile
printf '%s\n' '*.ini' .env node_modules/ dist/ notes/ >shop/.gitignore
echo towns >shop/towns.db
touch shop/{local.ini,.env,node_modules/a,dist/a,notes/a}
git -C shop init -q
git -C shop add -A
must 0 "$SUPERVISORCTL" init shop --domain "http://$shop"
gates
form
ends_with 0 'not uploaded: local\.ini, notes/;' ship 1 shop
expect "the committed database" 'towns +200' ask 1 /towns.db
cp -r shop laptop
touch laptop/notes/b
must 0 ship 1 laptop
is_quiet "a second checkout"
touch laptop/more.ini
ends_with 0 'not uploaded: .*more\.ini' ship 1 laptop --plan
ends_with 0 'not uploaded: .*more\.ini' ship 1 laptop
must 0 ship 1 laptop --plan
is_quiet "a plan with the same list"
right "the app has its files, and the user was told of the others"
