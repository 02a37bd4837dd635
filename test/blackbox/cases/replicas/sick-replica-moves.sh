#!/bin/bash
# alive_action=stop stops pump on each node. It should be tried once on each, be named by doctor and apps, and return with a
# restart. fan crashes only on n1. doctor should advise restart_limit with retry_fatal, which should then move fan to n2.
. "$(dirname "$0")/../lib.bash"
port=41950 nodes=2
for n in 1 2; do
	node $n <<-X
		[program:fan]
		command=sh -c "echo $n >>$d/fans; [ $n = 2 ] && exec sleep 1000; sleep 0.3; exit 1"
		replicas=1
		startsecs=0
		autorestart=true
		[program:pump]
		command=sh -c "echo $n >>$d/pumps; exec sleep 1000"
		replicas=1
		startsecs=0
		alive_check=test -e $d/well
		alive_period=1
		alive_failures=1
		alive_action=stop
	X
done
cluster
says() { at 1 "${@:2}" | grep -E "$1" >/dev/null; }
stuck='failed on n., n.: alive_action=stop'
soon says "$stuck" apps || wrong "pump was started on $(xargs <"$d/pumps"), and apps says: $(at 1 apps)"
soon says 'pump.*unhealthy' doctor || wrong "doctor does not name pump"
says "$stuck" why pump || wrong "why says: $(at 1 why pump)"

grep -q 1 "$d/fans" || untried "fan has not started on n1"
soon says 'restart_limit.*retry_fatal' doctor || wrong "doctor does not advise restart_limit"
sed -i '/^autorestart=true/a restart_limit=3/600\nretry_fatal=60' "$d"/[12]/s.conf
at 2 update >/dev/null
at 1 update >/dev/null
soon grep -q 2 "$d/fans" || wrong "the advised options do not move fan"

[ "$(sort "$d/pumps" | xargs)" = "1 2" ] || wrong "pump was started on $(xargs <"$d/pumps")"
touch "$d/well"
ends_with 0 started at 1 restart pump
right "pump tries each node once and returns with a restart, and the advice moves fan"
