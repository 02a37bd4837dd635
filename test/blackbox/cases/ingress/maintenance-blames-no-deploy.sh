#!/bin/bash
# A script runs "down, deploy, up" with a good version, while visitors get the maintenance page for long enough to raise a
# problem. doctor must not advise a rollback.
# needs: root curl ip ss unshare
# weight: 4
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
own=prepare_once=./bin/migrate version v2
script "$d/v2/bin/migrate" "until [ -e $d/flags/migrated ]; do sleep 0.1; done"
sed -i "s|^\( *\)if page == 'hold': wait|\1if os.path.exists(D + '/flags/down'): return self.answer(503)\n&|" "$d"/v[12]/bin/web
gates
form
launch v1
traffic 1
touch "$d/flags/down"
behind ship 1 v2
soon $((2 * PATIENCE)) doctor_names 1 'its requests keep failing' || untried "the maintenance page raises no problem"
touch "$d/flags/migrated"
joined 0
await "the problem has ended within the window" doctor_names 1 'supervisorctl logs shop:web'
rm "$d/flags/down"
said=$(sv 1 doctor 2>&1)
calm
expect "the site after the window" 'v2 n1 200' ask 1 /
! grep -q rollback <<<"$said" || wrong "version 2 serves, and doctor says: $said"
right "doctor advises no rollback of the good version"
