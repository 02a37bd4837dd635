# shellcheck shell=sh
# An administrator reloads a healthy daemon three times within a minute. systemd should not kill it (WatchdogSec=60s).
conf <<C
[program:web]
command=sleep 100000
C
reach web RUNNING
daemon=$(show MainPID)
for _ in 1 2 3 4; do
	sleep 20
	supervisorctl reload
done
sleep 20
[ "$(show MainPID)" = "$daemon" ] && [ "$(show NRestarts)" = 0 ] && right "the daemon runs on"
wrong "systemd has killed the daemon with all programs: $(journalctl -u supervisor -o cat | grep -i watchdog | head -n 1)"
