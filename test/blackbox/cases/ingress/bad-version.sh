#!/bin/bash
# A version that does not start, hangs or fails real requests, never touches the old replica. No traffic is no failure, and --soak 0 overrides.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
ready='ready_check=http://127.0.0.1:%(port)d/health'
version v1 '' "$ready"
version v2 '' "$ready" request_timeout=9
version hung '' "$ready" request_timeout=1
is_visitor="page == '' and self.headers['User-Agent'] != 'supvisors'" # The deploy's own requests succeed.
sed -i "s/if page == 'hold': wait(key)/if $is_visitor: wait('forever')/" "$d/hung/bin/web"
version never never "$ready" startretries=0
version sick '' "$ready"
sed -i "s/if page == 'hold': wait(key)/if $is_visitor: return self.answer(500)/" "$d/sick/bin/web"
gates
form
launch v1
must 0 sv 1 deploy "$d/v2" --soak 2
grep -q 'no requests' <<<"$said" || wrong "deploy does not say that it saw no requests"
before=$(live)
traffic 1
must 1 ship 1 never
clean "a version that does not start"
now "it has cost the old replica" test "$(live)" = "$before"
must 1 sv 1 deploy "$d/sick" --soak 600 # Only a verdict during the soak ends this in time.
grep -qE '[0-9]+ of [0-9]+ requests' <<<"$said" || wrong "the failure does not count the requests: $(tail -n 1 <<<"$said")"
! grep -q 'second look' <<<"$said" || wrong "a version that is worse than the old replica does not fail at once: $said"
now "the failing version has cost the old replica, or still runs" test "$(live)" = "$before"
must 1 sv 1 deploy "$d/hung" --soak 2
grep -q 'failed with a timeout' <<<"$said" || wrong "the soak has not waited for the open request: $said"
now "the version that hangs has cost the old replica, or still runs" test "$(live)" = "$before"
calm
failed=$(grep -vc '^200 ' answers)
traffic 1
clean "after the failed deploy"
must 0 sv 1 deploy "$d/sick" --soak 0
now "--soak 0 does not bring the version" runs web 1 sick
right "the old replica kept its pid; the failing version answered $failed requests"
