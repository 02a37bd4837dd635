#!/bin/bash
# Long polling with a closed tab in five, streams and slow uploads raise no problem, and pass a deploy.
# needs: root curl ip ss unshare
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
for code in v1 v2; do
	version "$code"
	sed -i "s/if page == 'hold': wait(key)/if page == 'poll': time.sleep(6)/" "$d/$code/bin/web"
done
head -c 1200000 /dev/zero >"$d/upload"
gates
form
launch v1
while :; do
	ask 1 /stream/never -m 20 &
	ask 1 /echo --data-binary "@$d/upload" --limit-rate 250k &
	ask 1 /echo --data-binary "@$d/upload" --limit-rate 100k -m 4 &
	for patience in 60 60 4 60 60 60 60 4 60 60; do
		ask 1 /poll -m "$patience" &
		sleep 0.3
	done
done >/dev/null &
must 0 sv 1 deploy "$d/v2" --soak 5
# So many closed tabs take longer than the detection of a problem.
has_enough() { sleep 1 && told 1 'web["traffic"]["abandoned"] >= 24'; }
await $((40 + PATIENCE)) "the closed tabs are not counted" has_enough
now "a stream or an upload has failed" told 1 '[p["path"] for p in web["traffic"]["failing_paths"]] == ["/poll"]'
now "the app has a problem: $(sv 1 doctor)" told 1 'shop["state"] == "ok"'
right "the deploy passes, and the app is ok"
