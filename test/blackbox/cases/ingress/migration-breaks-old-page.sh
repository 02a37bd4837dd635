#!/bin/bash
# A migration breaks the old version, and the new version is broken too. The new version stays in use, and its deploy
# fails, also when it is repeated. Each failed deploy says how to continue. A corrected version passes, and ends the
# problem.
# needs: root curl ip ss unshare
# weight: 5
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
says() { grep -q "$1" <<<"$said" || wrong "deploy does not say '$1': $said"; }
version v1 sick
sed -i "s|'sick' in arg and|os.path.exists(D + '/flags/migrated') and|" "$d/v1/bin/web"
own="prepare_once=touch $d/flags/migrated" version broken sick ready_timeout=10
own=prepare_once=false version unfinished
version corrected
gates
form
launch v1
ends_with 1 'version 2 of shop is in use, but the site does not serve.*gives status 500' ship 1 broken
says 'To go forward.*rollback shop 1'
ends_with 1 'the site does not serve' ship 1 broken
ends_with 1 'version in use has a bad page: .* gives status 500' ship 1 unfinished
must 0 ship 1 corrected
must 0 sv 1 apps shop
expect "the corrected version" 'corrected n1 200' ask 1 /
right "the deploy that breaks the site fails"
