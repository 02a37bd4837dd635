#!/bin/bash
# A client sends a small order without Content-Length, as Node's http.request does. The app reads as many bytes as Content-Length
# says, as Django under gunicorn does. It gets the order. CONTROL=1 declares the length.
# needs: root curl openssl jq ss
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
gates
form
launch v1
chunked=(-H 'Transfer-Encoding: chunked')
[ -z "$CONTROL" ] || chunked=()
order='{"order": 1}'
expect "the length and the sum of what the app has read" "^${#order} $(printf %s "$order" | sha256sum | cut -c1-64)" \
	echoed '."content-length", .sum' ask 1 /echo -d "$order" "${chunked[@]}"
right "the app has read the order"
