#!/bin/bash
# The commands of "A lost laptop" in docs/cluster/access.md end all that the laptop has made. The node that issued its join token is down at first.
# needs: root unshare ip
manual=$(realpath "$(dirname "$0")/../../../../docs/cluster/access.md")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
mapfile -t steps < <(sed -n '/^### A lost laptop/,/^1\. /s/^\$ supervisorctl //p' "$manual")
[ "${#steps[@]}" = 5 ] || untried "the manual has ${#steps[@]} commands"
step() {
	local words
	read -ra words <<<"$1"
	said=$(on 2 "${words[@]}") || wrong "$1 fails: $(last "$said")"
}
joins() {
	host "$1"
	guarded "$1"
	said=$("$SUPERVISORD" join "$2" -c "$d/$1/s.conf" --yes 2>&1)
}
lists() { on "$1" token list -o json | jq -e "any($2)"; }
port=34900
first
more 2
invite 1 ann admin
log_in "$svc"
soon lists 2 '.name == "ann"' || timed_out "n2 does not list ann"
svj=$(string svj "$(me join-token --expires 30d --uses 3)")
spare=$(string svc "$(me token create spare --role admin --login)")
joins 3 "$svj" || untried "$(last "$said")"
soon lists 2 '.role == "join" and .by == "token:ann" and .uses == 2' || timed_out "n2 does not list the join token"
soon lists 2 '.name == "spare"' || timed_out "n2 does not list spare"
issuer=$(daemon 1)
power_off 1
soon not lives "$issuer" || untried "n1 lives"

step "${steps[0]}"
for line in '^join:.*revoked$' 'token revoke: spare$' 'NODE: n3$' 'is absent'; do
	grep -q "$line" <<<"$said" || wrong "token revoke prints no '$line': $said"
done
boot 1
! joins 4 "$svj" && grep -q 'was revoked' <<<"$said" || wrong "the join token is not refused as revoked: $(last "$said")"
soon sees 1 2 && soon sees 2 2 || untried "n1 does not return"
for line in "${steps[@]:1}"; do step "$line"; done
! joins 5 "$svj" || wrong "a new token of the same name revives the join token"
! on 2 token revoke "$svc" >/dev/null || wrong "the old login string revokes the new token of its name"
SUPVISORS_LOGIN=$spare soon not me token list || timed_out "spare still works"

other=$(string svj "$(on 2 join-token)")
step "token revoke $other"
! joins 6 "$other" || wrong "a join token outlives its own revocation"
! lists 2 '.role == "join"' >/dev/null || wrong "a revoked join token is listed"
! {
	on 2 history
	on 2 start "$svc"
	cat "$d/2/d.log"
} | grep -q 'sv[cjt]_' || wrong "a credential is recorded or quoted"
right "the laptop's credentials are revoked or named"
