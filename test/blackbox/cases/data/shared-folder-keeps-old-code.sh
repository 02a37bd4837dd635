#!/bin/bash
# A shared folder has defaults that belong to the code. A plan and a deploy name the changes that are not installed, but
# not the files that fill an empty shared folder. Sharing only the written file installs the defaults.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
is_quiet() { [[ $said != *'not installed'* ]] || wrong "$1 warns: $said"; }
mkdir -p shop/{conf,empty}
echo kept >shop/conf/README
echo one >shop/conf/defaults.txt
printf '%s\n' '[app:shop]' shared=conf/,empty/ '[program:web]' 'command=python3 -m http.server -b 127.0.0.1 %(port)d' \
	"domain=http://$shop" >shop/supvisors.conf
gates
form
must 0 ship 1 shop
is_quiet "the first deploy"
must 0 sv 1 run shop -- sh -c 'echo mine >conf/local.txt' </dev/null
echo two | tee shop/{conf/defaults.txt,conf/new.txt,conf.txt} >shop/empty/seed.txt
warning='not installed[^:]*: conf/defaults\.txt, conf/new\.txt;'
ends_with 3 "$warning" ship 1 shop --plan
ends_with 0 "$warning" ship 1 shop
expect "the first file of a shared folder" 'two +200' ask 1 /empty/seed.txt
echo three >shop/conf.txt
must 3 ship 1 shop --plan
is_quiet "a change of other files"
sed -i 's|^shared=conf/|&local.txt|' shop/supvisors.conf
must 0 ship 1 shop
expect "the new defaults" 'two +200' ask 1 /conf/defaults.txt
expect "the settings that the app has written" 'mine +200' ask 1 /conf/local.txt
right "the deploy names the files that it does not install"
