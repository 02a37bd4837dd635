#!/bin/bash
# An admin revokes her own token. A join token that it has made must end too, and be named.
# needs: root unshare ip
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
first
invite 1 ann admin
log_in "$svc"
svj=$(string svj "$(me join-token --expires 30d)")
[ -n "$svj" ] || untried "no join token"
said=$(me token revoke ann)
grep -q '^join:' <<<"$said" || wrong "token revoke does not name the join token: $said"
host 2
guarded 2
! "$SUPERVISORD" join "$svj" -c "$d/2/s.conf" --yes >/dev/null 2>&1 || wrong "the join token of a revoked admin still admits a host"
right "the join token is invalid"
