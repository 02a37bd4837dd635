#!/bin/bash
# One daemon, one file with the defaults. A folder is deployed, then an archive.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
conf='[app:shop]
environment=COLOUR="blue"
env_files=%(here)s/settings.env
exclude=*.log,node_modules
[program-default]
environment=SIZE="large"
[program:web]
command=./bin/web here=%(here)s listen=%(port)d
port='$((port + 10))
for v in v1 v2; do
	app $v <<<"$conf"
	echo "FLAVOUR=$v" >"$d/$v/settings.env"
done
mkdir "$d"/v1/{.git,node_modules}
touch "$d"/v1/{.git/HEAD,node_modules/a.js,debug.log,.hidden}
bare
must 0 ship 1 v1
now "a program without replicas does not run as web_0" runs web 1 v1
[ "$(get port+10 /)" = "web_0 v1" ] || wrong "port= does not count in an app without replicas"
p=$(pid_of web)
folder=$(fact "$p" cwd)
[[ $folder == "$d"/*/releases/1 ]] || wrong "web runs in $folder, not in releases/1 beside the state"
[ "$(realpath "$folder/../../current")" = "$folder" ] || wrong "current does not lead to the version in use"
[ "$(realpath "$(fact "$p" arg_here)")" = "$folder" ] || wrong "%(here)s is $(fact "$p" arg_here), not the version's folder"
for pair in SUPERVISOR_RELEASE=1 SUPERVISOR_GROUP_NAME=shop COLOUR=blue FLAVOUR=v1 SIZE=large; do now "web does not have $pair" all_have web "${pair%=*}" "${pair#*=}"; done
for name in .git node_modules/a.js debug.log; do [ ! -e "$folder/$name" ] || wrong "$name was deployed"; done
[ -e "$folder/.hidden" ] || wrong "a hidden file was left out although exclude does not name it"
tar czf "$d/shop-2.tgz" -C "$d" v2
must 0 ship 1 shop-2.tgz
now "the archive's version does not run" runs web 1 v2
now "web has the env_files of the old version" all_have web FLAVOUR v2
must 0 sv 1 releases shop
grep -q shop-2.tgz <<<"$said" || wrong "releases does not list the archive"
rm -r "$d"/v[12]
off 1
form
await "after a power cut, the app does not start by itself" runs web 1 v2
await "apps does not say version 2" told 1 'shop["version"] == 2 and shop["state"] == "ok"'
now "apps is not what runs" honest 1
once
right "a folder and an archive run on one daemon, in their own folder and environment"
