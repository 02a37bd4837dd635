#!/bin/bash
# The app saves a shared file by renaming another file over the link. No roll-out may lose that data.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
app v1 <<X
[app:shop]
shared=state
disposable=pending
prepare=cp state prepared
[program:web]
command=./bin/web
pre_stop=/bin/sh -c "test ! -f pending || cp --remove-destination pending state; rm -f pending"
X
echo seed >v1/state
bare
must 0 ship 1 v1
await "web does not run" runs web 1
path=$(realpath "$(fact "$(pid_of web)" cwd)/../..")

echo late >"$path/current/pending"
must 0 ship 1 v1
grep -q 'warning.*shared folder' <<<"$said" || wrong "a save during the stop gets no warning: $said"
now "the first save during a stop is lost" grep -qx late "$path/unshared/1/state"
echo one >"$path/current/pending"
must 0 ship 1 v1
now "the second save during a stop is not carried forward" grep -qx one "$path/current/state"
now "the stale copy is lost" grep -qx seed "$path/unshared/shared/state"

sed -i s/one/two/ "$path/current/state"
must 0 ship 1 v1
grep -q 'warning.*shared folder' <<<"$said" || wrong "the deploy does not warn: $said"
now "prepare has read stale data" grep -qx two "$path/current/prepared"
now "the deploy has lost the data" grep -qx two "$path/current/state"
sed -i s/two/three/ "$path/current/state"
must 0 sv 1 rollback shop --soak 0
now "the rollback has lost the data" grep -qx three "$path/current/state"

sed -i s/three/job/ "$path/releases/2/state"
sed -i s/three/four/ "$path/current/state"
must 0 sv 1 undeploy shop --yes
now "the undeploy has lost the data" grep -qx four "$path/shared/state"
now "the save of an old version is lost" grep -qx job "$path/unshared/2/state"
right "the newest data follows the app"
