#!/bin/bash
# A script runs "down, deploy, up", and stops at a failure. Version 2 fails before its maintenance page. The run with the
# good version 3 must reach "up".
# needs: root curl ip ss unshare
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
version v2 sick ready_timeout=8
version v3
sed -i "s|^\( *\)if page == 'hold': wait|\1if os.path.exists(D + '/flags/down'): return self.answer(503)\n&|" "$d"/v[13]/bin/web
gates
form
launch v1
touch "$d/flags/down"
ends_with 1 'the site does not serve.*status 500' ship 1 v2
ends_with 0 'warning: .*maintenance mode' ship 1 v3
ends_with 2 'its front page does not serve' sv 1 doctor
rm "$d/flags/down"
expect "the site after the fix" 'v3 n1 200' ask 1 /
await "the problem outlasts the bad page" not doctor_names 1 'its front page does not serve'
right "the fix has passed in maintenance mode"
