#!/bin/bash
# uploads/ has a .gitkeep in the repository, and config/local.ini a default. What the app writes there outlives versions, pruning and undeploy.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=2
for v in v1 v2 v3 v4; do
	app $v <<X
[app:shop]
shared=uploads/,config/local.ini
sticky=false
keep=0
[program:web]
command=./bin/web
replicas=2
X
	mkdir "$d/$v"/{uploads,config}
	touch "$d/$v/uploads/.gitkeep"
	echo "seed of $v" >"$d/$v/config/local.ini"
	echo $v >"$d/$v/config/other.ini"
done
folder() { fact "$(pid_of "$1")" cwd; }
bare
must 0 ship 1 v1
now "web is not on both nodes" on web "n1 n2"
for r in web_0 web_1; do
	[ "$(cat "$(folder $r)/config/local.ini")" = "seed of v1" ] && [ -e "$(folder $r)/uploads/.gitkeep" ] || wrong "the first version has not seeded the shared paths of $r"
	echo $r >"$(folder $r)/uploads/$r.png"
	echo "edited for $r" >>"$(folder $r)/config/local.ini"
	paths+=("$(realpath "$(folder $r)/../..")")
done
# shellcheck disable=SC2011 # The names have no blanks.
intact() { [ "$(ls "$1/uploads" | xargs) $(xargs <"$1/config/local.ini")" = "$2.png seed of v1 edited for $2" ]; }
for v in v2 v3 v4; do must 0 ship 2 $v; done
for r in web_0 web_1; do
	now "after three deploys, $r does not see what it has written" intact "$(folder $r)" $r
	[ "$(cat "$(folder $r)/config/other.ini")" = v4 ] || wrong "a file beside the shared one is not that of the new version"
done
await "keep=0 has not removed the first version" test ! -e "${paths[0]}/releases/1"
must 0 sv 1 rollback shop
now "after rollback, web_0 does not see what it has written" intact "$(folder web_0)" web_0
must 0 sv 1 undeploy shop --yes
for k in 0 1; do now "undeploy has not left shared/ as it was" intact "${paths[k]}/shared" web_$k; done
right "shared files are seeded once on each node, and outlive everything"
