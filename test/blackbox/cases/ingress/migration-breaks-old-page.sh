#!/bin/bash
# A migration breaks the old version, which does not excuse a broken new one. Each failed deploy says that it leaves a
# bad page, and how to go forward. A corrected version then passes.
# needs: root curl ip ss unshare
# weight: 3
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
ends_with 1 'both versions fail' ship 1 broken
says 'restored version has a bad page: .* gives status 500'
says 'To go forward'
ends_with 1 'version in use has a bad page: .* gives status 500' ship 1 unfinished
must 0 ship 1 corrected
expect "the corrected version" 'corrected n1 200' ask 1 /
right "the deploy that breaks the site fails"
