#!/bin/bash
# The user widens shared from plugins/mine/ to plugins/. The uploaded plugins beside it are installed without a warning,
# and the file that the app has written stays.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
mkdir -p shop/plugins/shipped
echo shipped >shop/plugins/shipped/code.txt
printf '%s\n' '[app:shop]' written_files=refuse shared=plugins/mine/ '[program:web]' \
	'command=python3 -m http.server -b 127.0.0.1 %(port)d' "domain=http://$shop" >shop/supvisors.conf
gates
form
launch shop
must 0 sv 1 run shop -- sh -c 'echo mine >plugins/mine/code.txt' </dev/null
sed -i 's|plugins/mine/|plugins/|' shop/supvisors.conf
echo new >shop/plugins/new.txt
must 0 ship 1 shop
[[ $said != *warning* ]] || wrong "the deploy warns: $said"
expect "the file that the app has written" 'mine +200' ask 1 /plugins/mine/code.txt
expect "the uploaded plugin" 'shipped +200' ask 1 /plugins/shipped/code.txt
expect "the new plugin" 'new +200' ask 1 /plugins/new.txt
right "all plugins are there"
