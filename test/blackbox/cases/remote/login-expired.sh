#!/bin/bash
# The login of the only admin expires. Commands must say so, also in a pipeline, and the advice must lead to a new login.
# needs: root unshare ip
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34950
first
running 1
invite 1 admin admin --expires 1s
export SUPVISORS_LOGIN=$svc
soon not me status || timed_out "the login does not expire"
for command in status apps "login $svc"; do
	# shellcheck disable=SC2086 # The command has several words.
	said=$(me $command) && wrong "${command% *} succeeds"
	grep -q 'the token admin expired on .*token create' <<<"$said" || wrong "${command% *} says: $(last "$said" 2)"
done
unset SUPVISORS_LOGIN
invite 1 admin admin --expires 90d
log_in "$svc"
status_shows 1 || wrong "the new login does not work: $(me status)"
right "an expired login says so, and the host gives a new one"
