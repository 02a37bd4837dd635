#!/bin/bash
# The first host is revoked while it is off. A host that it enrolls later must stay out, while one that a member enrolls gets in.
# needs: root unshare ip curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
halt() {
	local p
	p=$(daemon "$1")
	on "$1" shutdown >/dev/null
	soon not lives "$p" || untried "host $1 does not stop"
}
# join_at NEW SIGNER
join_at() {
	host "$1"
	guarded "$1"
	said=$("$SUPERVISORD" join "$(string svj "$(on "$2" join-token)")" -c "$d/$1/s.conf" --yes 2>&1) || untried "$(last "$said")"
}
admitted() { on 2 instance_status | grep -qE "^n$1 .* RUNNING "; }

first
more 2
soon test -e "$d/2/d.state/ca.key" || timed_out "n2 does not get the key"
halt 1
said=$(on 2 revoke n1) || wrong "revoke fails: $said"
[[ $said == *"keeps the secrets"*"has had the key"*rotate-authority* ]] || wrong "revoke says: $said"
halt 2
boot 1
join_at 3 1
halt 1
boot 2
boot 3
join_at 4 2
boot 4
soon admitted 4 || timed_out "the host that n2 has enrolled stays out"
! soon 3 admitted 3 || wrong "a host that n1 enrolled after its revocation is a RUNNING node"
right "n3 stays out, and n4 is a node"
