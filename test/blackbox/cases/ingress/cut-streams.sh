#!/bin/bash
# Twelve clients follow a feed of JSON lines, and reconnect when it ends. The new version answers the feed with 500.
# The deploy rolls back, because the responses that it has cut off itself are no failures of the old version.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
for code in good bad; do version "$code" '' request_timeout=3; done
feed="self.head(200, 'Transfer-Encoding: chunked'); self.wfile.write(b'2\\\\r\\\\n{}\\\\r\\\\n'); wait('never')"
sed -i "s/if page == 'hold': wait(key)/if page == 'hold': $feed/" "$d/good/bin/web"
sed -i "s/if page == 'hold': wait(key)/if page == 'hold': return self.answer(500)/" "$d/bad/bin/web"
gates
form
launch good
for _ in {1..12}; do
	while sleep 1; do ask 1 /hold/feed -m 200; done >/dev/null &
done
await "the clients get no feed" gives '^12' hits feed
must 1 ship 1 bad --soak 5
grep -q 'requests failed (previous version: 0.0%)' <<<"$said" || wrong "the old version is blamed: $said"
await "the feed is not back" gives ' 200' ask 1 /hold/feed -m 2
right "the bad version was withdrawn"
