# shellcheck shell=sh
# The daemon is upgraded in place three times within a minute. It and its programs should run on, as docs/cluster/upgrades.md
# promises.
conf <<C
[program:web]
command=sleep 100000
C
reach web RUNNING
web=$(supervisorctl pid web)
for _ in 1 2 3 4; do
	sleep 20
	supervisorctl upgrade
done
sleep 20
[ "$(supervisorctl pid web)" = "$web" ] && right "web runs on"
wrong "systemd has killed the daemon with all programs: $(journalctl -u supervisor -o cat | grep -i watchdog | head -n 1)"
