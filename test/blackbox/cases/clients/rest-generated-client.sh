#!/bin/bash
# A user generates a client from /openapi.json. All its arguments take effect, and every /ops route refuses others.
# needs: node curl
# heavy
tools=$(realpath "$(dirname "$0")/../../openapi")
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
[ -x "$tools/node_modules/.bin/oazapfts" ] || skip "needs npm ci in test/blackbox/openapi"
nodes=1
app v1 <<X
[app:shop]
path=$d/1/srv
[program:web]
command=./bin/web
startsecs=0
X
tar czf "$d/shop.tgz" -C "$d/v1" .
bare
url=http://127.0.0.1:$((port + 1))
mkdir "$d/client"
cd "$d/client" || exit 1
cp "$tools"/{package.json,use-client.js} .
ln -s "$tools/node_modules" .
curl -fsS --noproxy '*' -u ops:case-password -O "$url/openapi.json" || wrong "the node serves no document"
node_modules/.bin/oazapfts openapi.json api.ts || wrong "the generator refuses the document"
node_modules/.bin/tsc --strict --skipLibCheck --target es2022 --module preserve api.ts || wrong "the client does not compile"
command node use-client.js "$url" ops:case-password "$d/shop.tgz" || wrong "the generated client fails"
right "the generated client works"
