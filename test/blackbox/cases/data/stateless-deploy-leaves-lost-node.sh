#!/bin/bash
# A file in HOME makes an app sticky, which apps and doctor say. While its node is lost, only a deploy that declares the
# app stateless is accepted. If that version fails, the app waits again. The file is still there when the node returns.
# weight: 3
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../data.bash"
nodes=2
says() { "${@:2}" 2>&1 | grep -q "$1"; }
gates
form
own=written_files=refuse
version v1
launch v1
home=$(place)
via=$(other "$home")
user_home=$(seat HOME)
mkdir "$user_home/.pm2"
echo '{}' >"$user_home/.pm2/module_conf.json"
must 0 sv 1 run shop -- true </dev/null
note="note: shop is sticky because it has written .*/.pm2/module_conf.json, so it waits for n$home .*disposable"
await "apps does not name the file" says "$note" sv "$via" apps
ends_with 0 'shop: ok' sv "$via" apps
ends_with 1 "$note" sv "$via" doctor

blackout "$home"
await "doctor does not offer the deploy" says 'module_conf.json), deploy a version' sv "$via" doctor
soon says OPERATION sv "$via" sstate
own=$'written_files=refuse\ndisposable=other.json'
version v2
ends_with 1 'bring that node back.*module_conf.json.*disposable' ship "$via" v2

own=$'written_files=refuse\nsticky=false'
version v2
printf '#!/bin/sh\nexit 1\n' >"$d/v2/bin/web"
ends_with 1 'declares the app stateless' ship "$via" v2
await "the app does not wait again after the rollback" says "shop waits for its data node n$home" sv "$via" apps
runs web 0 || wrong "the old version runs without its file"

own=$'written_files=refuse\ndisposable=~/.pm2/module_conf.json\nprepare_once=true'
version v3
ends_with 0 'declares the app stateless' ship "$via" v3
gives ' 200' ask "$via" / || wrong "the stateless version does not serve: $said"
back "$home"
await "the node keeps its mark" not test -e "$d/$home/d.apps/shop/shared/.supvisors-data"
ends_with 0 'not sticky' sv "$home" data shop
[ -e "$user_home/.pm2/module_conf.json" ] || wrong "the file is gone"
right "the app runs elsewhere once it is declared stateless, and its file stays"
