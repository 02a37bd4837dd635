#!/bin/bash
# A cluster without a login, cluster_secret or certificates cannot protect the keys of the ingress, so it refuses a domain.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2 login=
gates
sed -i '/^cluster_secret=/d' "$d"/[12]/s.conf
form
version v1
must 1 sock 1 deploy "$d/v1"
grep -q 'domain: .*cluster_secret' <<<"$said" || wrong "the refusal does not name the cause: $(tail -n 1 <<<"$said")"
now "the refused version was started" not seen begin
right "the domain was refused"
