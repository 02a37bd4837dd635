#!/bin/bash
# A user sets a secret before the first apply, and changes it later. The replicas, the plain program, the hook, the check and
# the migration of the set's group must get it, and no other group. Only an admin may change it, and undeploy must not
# delete it.
. "$(dirname "$0")/../lib.bash"
port=44360 nodes=2 login=$'username=ops\npassword=case-password' as='-u ops -p case-password'
mkdir "$d/set"
# program NAME LINES: prints a program that logs its secret at each start.
program() { printf '[program:%s]\ncommand=sh -c "echo %s=$KEY >>%s; exec sleep 1000"\nstartsecs=0\n%s\n' "$1" "$1" "$d/log" "$2"; }
for n in 1 2; do
	{
		program own replicas=2
		printf '[user:operator]\npassword=case-password\nrole=operate\n'
	} | node $n cluster_secret=a-long-secret-that-only-this-case-uses
	sed -i '/^\[supervisord\]/a fleet=true' "$d/$n/s.conf"
done
{
	printf '[group:pipe]\nprograms=api,plain\n'
	program api "replicas=2
pre_start=sh -c 'echo hook=\$KEY >>$d/log'
prepare_once=sh -c 'echo migration=\$KEY >>$d/log'"
	program plain 'ready=sh -c "test -n \"$KEY\""'
	program stranger replicas=1
	program db nodes=n1
} >"$d/set/pipe.conf"
cluster
put() { printf %s "$2" | at 2 secret set "$1" KEY; }
logged() { [ "$(grep -cx "$1" "$d/log")" = "$2" ]; }
want() { soon logged "$1" "$2" || wrong "expected $2 lines '$1': $(xargs <"$d/log")"; }

ends_with 0 'no set has such a group' put pipe first-password
ends_with 0 '' at 1 apply --yes --soak 1 "$d/set"
want api=first-password 2
want hook=first-password 2
want plain=first-password 2
want migration=first-password 1
want stranger= 1

echo KEY=second-password >"$d/env"
ends_with 0 'restart --rolling pipe' at 2 secret import pipe "$d/env"
ends_with 0 '' at 1 restart pipe:api_0
want api=second-password 1
ends_with 0 'no set has such a group' put own own-password
ends_with 0 '' at 1 restart own:own_0
want own= 3
reports_mixed() { at 1 doctor | grep 'pipe:api.*change of secrets'; }
soon reports_mixed || wrong "doctor does not report the replica with the old secret: $(at 1 doctor)"
at 1 doctor | grep 'own.*secrets' && wrong "doctor reports the secrets of a group that gets none"

# Only the other node has this group.
ends_with 0 'programs get it at their next start' put db db-password
as='-u operator -p case-password' ends_with 1 'only an admin.*belongs to a set' put db stolen
ends_with 1 'not a deployed app' at 2 undeploy --yes db
ends_with 0 '' at 1 restart db
want db=db-password 1
right "only the groups of the set got their secrets"
