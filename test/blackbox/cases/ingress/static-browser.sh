#!/bin/bash
# A browser loads a built single-page app before, during and after a deploy, and after a rollback. It should always get a
# page with its script, and never a stale copy, although all files of the versions have the same sizes and times.
# needs: root curl openssl jq ss chromium
# heavy
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
# build VERSION writes what a bundler would: a page, and a module with a hash in its name, which imports a chunk.
build() {
	mkdir -p "$1/dist/assets"
	printf '[app:shop]\n[program:web]\nstatic=dist/\nfallback=index.html\ndomain=http://%s\n' "$shop" >"$1/supvisors.conf"
	echo "<!doctype html><script type=module src=/assets/main-$1.js></script><body>" >"$1/dist/index.html"
	echo "import {version} from './chunk-$1.js'; document.body.textContent = version + ' at ' + location.pathname" >"$1/dist/assets/main-$1.js"
	echo "export const version = '$1'; // $(seq -s ' ' 200)" >"$1/dist/assets/chunk-$1.js"
	find "$1" -exec touch -d 2020-01-01 {} +
}
# browse opens a route, always with the same profile and cache.
browse() {
	HOME=$d timeout 100 chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage --disable-background-networking \
		--user-data-dir="$d/profile" --host-resolver-rules="MAP $shop 127.0.0.1:$(web_port 1)" --dump-dom "http://$shop/cart/7" 2>/dev/null |
		grep -oP '<body>\K[^<]*'
}
gates ''
form
build v1
build v2
launch v1
expect "the first visit" 'v1 at /cart/7' browse
traffic 1
# If v1 stops while the browser is loading its page, the page cannot fetch its scripts. The long soak keeps v1 running
# during the visit, and a rollback then ends the soak.
behind ship 1 v2 --soak 600
await "the new version does not serve" gives ' 200' ask 1 /assets/main-v2.js
expect "during the deploy" 'v[12] at /cart/7' browse
must 0 sv 1 rollback shop
joined 1
must 0 ship 1 v2
calm
! grep -vE '^(200 GET|405 POST) ' answers || wrong "the deploy has lost a request"
expect "after the deploy" 'v2 at /cart/7' browse
must 0 sv 1 rollback shop --soak 0
expect "after the rollback" 'v1 at /cart/7' browse
right "the browser has run the version in use each time"
