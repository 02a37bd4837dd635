#!/bin/bash
# A site comes from GitHub Pages or Netlify. /about should find about.html, a browser should get the fallback for a route
# that ends like a file, and only current precompressed files should be used. The deploy should name a hidden page.
# needs: curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
gates ''
form
mkdir -p shop/dist
echo 'the app' >shop/dist/index.html
echo 'who we are' >shop/dist/about.html
for name in current stale; do
	echo source >shop/dist/$name.js
	echo copy | gzip >shop/dist/$name.js.gz
done
touch -d '1 hour ago' shop/dist/stale.js.gz
script shop/bin/build 'mkdir -p dist/tags/.net; echo tag >dist/tags/.net/index.html'
printf '%s\n' '[app:shop]' prepare=./bin/build '[program:web]' static=dist/ fallback=index.html "domain=http://$shop" >shop/supvisors.conf
must 0 ship 1 shop --soak 0
grep -qF 'tags/.net/index.html' <<<"$said" || wrong "the deploy does not name the hidden page: $said"

browser=(-H 'Accept: text/html,application/xhtml+xml,*/*;q=0.8')
expect "a page without its extension" 'who we are +200' ask 1 /about "${browser[@]}"
for route in /cart/7 /packages/chart.js /notes/README.md /view/report.pdf; do
	expect "the route $route" 'the app +200' ask 1 $route "${browser[@]}"
done
expect "a missing script" ' 404' ask 1 /assets/gone.js
expect "the hidden page" ' 404' ask 1 /tags/.net/ "${browser[@]}"
expect "a file with a current copy" 'copy +200' ask 1 /current.js --compressed
expect "a file with a stale copy" 'source +200' ask 1 /stale.js --compressed

echo 'who we became' >shop/dist/about.html
must 0 ship 1 shop --soak 0
grep -qF 'tags/.net/index.html' <<<"$said" || wrong "the second deploy does not name the hidden page: $said"
right "pages, routes and precompressed files are served"
