#!/bin/bash
# Mistakes are named before anything changes: a wrong value, a port that is taken, another app's name, an operator's new domain.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1 own=user=$me
checked() { "$SUPERVISORD" check "$d/$1"; }
names() {
	local word
	for word in "${@:2}"; do grep -qiF -- "$word" <<<"$said" || wrong "$1 does not name $word: $(tail -n 1 <<<"$said")"; done
}
as_operator() { as="-u token -p $ci" "$@"; }

# The back end refuses a foreign Host, so its ready check passes only with the name of the domain.
version v1 strict 'ready_check=http://127.0.0.1:%(port)d/'
must 0 checked v1
for value in 'shop.*.test' "$shop:8443" "ftp://$shop" 'shop example.test' 192.0.2.1; do
	domain=$value version bad
	must 2 checked bad
	names "the error for $value" domain
done
version bad '' schedule=@daily
must 2 checked bad
names "the error for a job" domain

python3 -c 'import signal, socket; s = socket.create_server(("127.0.0.1", 8081)); signal.pause()' &
squatter=$!
await "the port was not taken" listens 8081
gates
form
must 1 ship 1 v1
names "the refusal for a port that is taken" n1 8081 '[ingress]'
now "the refused version was started" not seen begin
kill "$squatter"
wait "$squatter" 2>/dev/null
launch v1

mark
name=blog domain=http://SHOP.example.test/blog version blog
must 1 ship 1 blog
names "the refusal for another app's name" "$shop"
ci=$(sv 1 token create ci --role operate --programs 'shop:*')
domain="http://$shop, http://www.example.test" version more
must 1 as_operator ship 1 more
names "the refusal for an operator" domain
now "a refused version was started" not seen begin
expect "the shop after the refusals" 'v1 n1 200' ask 1 /blog
host=www.example.test expect "the refused name" ' 404' ask 1 /

version v2 '' request_timeout=300
must 0 as_operator ship 1 v2
expect "the operator's version" 'v2 n1 200' ask 1 /
must 0 sv 1 undeploy shop --yes
must 0 ship 1 blog
expect "the name after undeploy" 'blog n1 200' ask 1 /blog
right "six wrong files, a taken port, a taken name and an operator's new name were refused"
