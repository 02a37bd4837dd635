#!/bin/bash
# The manual's procedure for a stolen host is played. That host has the private keys of the domains, so the cluster must replace and revoke the
# ordered certificates, also that of an undeployed app, and name the user's own. CONTROL=1 has no theft, and only checks that both nodes serve the shop.
# needs: root curl openssl jq ss pebble
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
with_authority
authority
for i in 1 2; do
	mkdir -p "$d/$i"
	printf '%s\n' '[unix_http_server]' "file=$d/$i/s.sock" '[supervisord]' "identifier=n$i" "logfile=$d/$i/d.log" "pidfile=$d/$i/d.pid" "childlogdir=$d/$i" \
		"environment=CASE_NODE=\"n$i\"" '[inet_http_server]' "port=127.0.0.1:$((port + i))" "$login" \
		'[ingress]' "http=127.0.0.1:808$i" "https=127.0.0.1:844$i" "acme=$acme" >"$d/$i/s.conf"
done
token() { said=$(sock 1 join-token); }
both() { [ "$(sock 1 nodes | grep -c ' RUNNING ')" = 2 ]; }
public_key() { timeout "$PATIENCE" openssl s_client -connect 127.0.0.1:8441 -servername "$shop" </dev/null 2>/dev/null | openssl x509 -noout -pubkey 2>/dev/null; }
is_revoked() { curl -s --cacert "$d/pebble.crt" "https://127.0.0.1:14001/cert-status-by-serial/${1#serial=}" | jq -e '.Status == "Revoked"' >/dev/null; }
must 0 "$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes
boot 1
await "n1 does not start" token
must 0 "$SUPERVISORD" join "$said" -c "$d/2/s.conf" --yes
boot 2
await "n2 does not join" both
own=$'user=nobody\n'"path=$d/srv-%(ENV_CASE_NODE)s" domain="$shop, own.example.test" version v1
own=$'user=nobody\n'"path=$d/blog-%(ENV_CASE_NODE)s" name=blog domain=www.example.test version blog
selfmade own DNS:own.example.test
must 0 sock 1 secret set shop SUPVISORS_CERTIFICATE < <(cat own.crt own.key)
for code in v1 blog; do must 0 sock 1 deploy "$d/$code" --soak 0; done
await "the shop gets no certificate" secured 1 2
host=www.example.test await "the blog gets no certificate" secured 1 2
stolen=$(public_key) of_shop=$(serial 1) of_blog=$(host=www.example.test serial 1)
[ -z "$CONTROL" ] || right "the shop has a certificate"
must 0 sock 1 undeploy blog --yes

power_cut 2
must 0 sock 1 revoke n2
[[ $said == *"private keys of all domains"*rotate-authority* ]] || wrong "revoke says: $said"
must 0 sock 1 rotate-authority
[[ $said == *"keys of $shop, www.example.test,"*"your own: own.example.test."* ]] || wrong "rotate-authority says: $said"
await "the old certificate of the shop is not revoked" is_revoked "$of_shop"
now "the shop has no valid certificate" secured 1
[ "$(public_key)" != "$stolen" ] || wrong "the shop still uses the key that is on the stolen host"
await "the certificate of the undeployed app is not revoked" is_revoked "$of_blog"
await "the old account is not closed" gives '^3' grep -c 'replaced key revoked' "$d/1/d.log"
! is_revoked "$(serial 1)" || wrong "the new certificate is revoked"
right "the shop has a new key, and the old ones are revoked"
