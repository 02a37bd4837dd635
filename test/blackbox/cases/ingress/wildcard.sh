#!/bin/bash
# An app has a name for each customer. It needs its own certificate, only an admin gives one of its names to another app,
# and its customers are served through deploys and a failover.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2 own=user=$me
wildcards='http://*.example.test, *.secure.test'
says() { grep -qF -- "$1" <<<"$said" || wrong "the deploy does not say '$1': $(tail -n 3 <<<"$said")"; }
install_for() {
	selfmade own "DNS:$1"
	cp own.crt root.pem
	must 0 sv 1 secret set shop SUPVISORS_CERTIFICATE < <(cat own.crt own.key)
}
gates
form

domain=$wildcards version v1
install_for ann.secure.test
must 1 ship 1 v1
says 'no valid certificate for *.secure.test'
install_for '*.secure.test'
launch v1
says 'cannot compare pages'
for i in 1 2; do
	host=ann.secure.test expect "HTTPS at n$i" 'v1 n. 200' tls "$i" /
	host=bob.example.test expect "the Host at n$i" '^bob.example.test' echoed .host ask "$i" /echo
done
now "doctor reports the wildcard" not doctor_names 1 secure.test
expect "the names in the metrics" '^\*.secure.test' grep -oE '[^"]*\.(secure|example)\.test' <(get "$port+1" /metrics)

# The visitors use the name that the operator makes exact, and then leaves to the wildcard again.
shop_token=$(sv 1 token create shop --role operate --programs 'shop:*')
traffic 1 2
domain="$wildcards, http://$shop" version v2 strict
must 0 by "$shop_token" ship 1 v2
domain=$wildcards version v3
must 0 by "$shop_token" ship 1 v3
says 'cannot compare pages'
clean "the deploys"
calm

name=blog domain=http://blog.example.test/posts version blog
must 0 ship 1 blog --soak 0
says 'blog.example.test belongs to the app shop'
host=blog.example.test expect "the exact name" 'blog n. 200' ask 1 /posts
host=blog.example.test expect "another path of the exact name" ' 404' ask 1 /
domain="$wildcards, http://blog.example.test" version greedy
must 1 by "$shop_token" ship 1 greedy
says 'belongs to the app blog'
blog_token=$(sv 1 token create blog --role operate --programs 'blog:*')
app unnamed < <(printf '%s\n' '[app:blog]' "$own" '[program:web]' 'command=sleep 240' startsecs=0)
must 0 by "$blog_token" ship 1 unnamed --soak 0
must 1 by "$blog_token" ship 1 blog
says 'ask an admin'
host=blog.example.test expect "the name that has returned" 'v3 n. 200' ask 1 /posts

lost=$(node_of web)
left=$(other "$lost")
power_cut "$lost"
host=eve.secure.test await "no customer is served after the failover" gives "v3 n$left 200" tls "$left" /
right "the wildcards served through two deploys and a failover, and only an admin gave a name away"
