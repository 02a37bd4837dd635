#!/bin/sh
# The job of a CI system, which sets BRANCH, SUPVISORS_URL and the secret SUPVISORS_TOKEN.
# supervisorctl reads the token from that variable.
set -eu

apply() {
	supervisorctl -s "$SUPVISORS_URL" apply "$(dirname "$0")/deploy" "$@"
}

if [ "$BRANCH" = main ]; then
	apply --yes --wait 10m --soak "${SOAK:-10}"
else
	apply --plan || [ $? = 3 ] # 3 means that the branch has changes
fi
