#!/bin/bash
# A user gives the OpenAPI and Swagger documents of each kind of port to a strict validator. All are valid, and none has
# a key twice: Swagger UI would show only a parser error, and a lenient parser would drop an operation.
# needs: node curl jq
# heavy
tools=$(realpath "$(dirname "$0")/../../openapi")
. "$(dirname "$0")/../lib.bash"
[ -x "$tools/node_modules/.bin/redocly" ] || skip "needs npm ci in test/blackbox/openapi"
printf '%s\n' v26 "$(command node --version)" | sort -VC || skip "needs Node.js 26"
port=28810 nodes=1
node 1 <<<$'[rest]\nport=127.0.0.1:28812\nprefix=/api'
cluster
conf <<<$'[inet_http_server]\nport=127.0.0.1:28813'
up
"$SUPERVISORD" rest -u http://127.0.0.1:28811 -p 28814 2>"$d/gateway.log" &
daemons+=($!)

mkdir "$d/documents"
cd "$d/documents" || exit 1
for site in node=28811 rest=28812/api standalone=28813 gateway=28814; do
	for name in openapi.json swagger.json; do
		soon curl -fs --noproxy '*' -o "${site%=*}-$name" "http://127.0.0.1:${site#*=}/$name" || wrong "$site lacks $name"
	done
done
validate() { REDOCLY_SUPPRESS_UPDATE_NOTICE=true "$tools/node_modules/.bin/redocly" lint --config "$tools/redocly.yaml" "$@"; }
validate --format stylish ./*.json || wrong "a document is invalid"
ends_with 0 '^post put$' jq -r '.paths["/ops/data/{name}/restore"] | keys | join(" ")' node-openapi.json
echo '{"openapi": "3.1.0", "paths": {"/a": {}, "/a": {}}}' >twice.json
ends_with 1 'duplicated mapping key' validate twice.json
right "all documents are valid"
