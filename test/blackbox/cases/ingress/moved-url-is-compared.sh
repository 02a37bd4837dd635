#!/bin/bash
# A URL that moves to a program on a later node is compared with what it gave before. A new path may give 400 or 404.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
# divided CODE ENTRIES [TIMEOUT]: web keeps the shop, and api takes these entries.
divided() { version "$1" '' nodes=n1 '[program:api]' command=./bin/web "domain=$2" nodes=n2 "ready_timeout=${3:-15}" startretries=0; }
version v1 '' nodes=n1
sed -i "s/page == 'status'/False/" "$d/v1/bin/web" # This version has a catch-all page.
divided v2 "http://$shop/status/500"
divided v3 "http://$shop/api,http://$shop/status/500"
divided v4 "http://$shop/status/400,http://$shop/status/404" 60
gates
form
launch v1
for code in v2 v3; do
	must 1 ship 1 $code
	grep -q 'status 500 (previous version: status 200)' <<<"$said" || wrong "the page has not failed $code: $said"
	expect "after the rollback" 'v1 n1 200' ask 2 /status/500
done
must 0 ship 1 v4
! grep -q 'warning: shop:api' <<<"$said" || wrong "a healthy version gets a warning: $said"
expect "the new path" 'api_0 v4 n2 400' ask 1 /status/400
right "only the broken pages have failed their versions"
