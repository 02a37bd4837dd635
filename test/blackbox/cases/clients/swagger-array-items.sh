#!/bin/bash
# Swagger 2.0 demands "items" of each parameter of the type array. Validators and generators of clients refuse a
# document without. CONTROL=1 leaves out /ops/.
. "$(dirname "$0")/../lib.bash"
port=32795 nodes=1
node 1 </dev/null
cluster
python3 - $((port + 1)) "${CONTROL:+/ops/}" <<'X'
import json, sys, urllib.request
document = json.load(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f'http://127.0.0.1:{sys.argv[1]}/swagger.json'))
bad = [f'{path} {p["name"]}' for path, verbs in document['paths'].items() for verb in verbs.values() if not (sys.argv[2] and path.startswith(sys.argv[2]))
       for p in verb.get('parameters', []) if p.get('type') == 'array' and 'items' not in p]
print(f'wrong: {len(bad)} arrays have no items, such as {bad[0]}' if bad else 'right: each array has items'); sys.exit(bool(bad))
X
