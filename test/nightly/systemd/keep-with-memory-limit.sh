# shellcheck shell=sh
# leftovers=keep with KillMode=process, as docs/cluster/backups.md recommends, and a program with memory_max. The daemon is
# killed. The next one should start and look after one copy of the program. Where systemd cannot do that, the user
# should be warned before.
mkdir -p /etc/systemd/system/supervisor.service.d
printf '[Service]\nKillMode=process\n' >/etc/systemd/system/supervisor.service.d/kill.conf
systemctl daemon-reload
conf <<C
[supervisord]
leftovers=keep
[program:web]
command=sleep 100000
memory_max=64MB
C
reach web RUNNING
warned=$({
	supvisors check -c /etc/supervisor/supervisord.conf
	cat /var/log/supervisor/supervisord.log
} 2>&1 | grep 'leftovers.*memory_max\|memory_max.*leftovers' | head -n 1)
[ -z "$warned" ] || right "the user is warned: $warned"
kill -9 "$(show MainPID)"
sleep 60
reach web RUNNING
[ "$(pgrep -fc 'sleep 100000')" = 1 ] || wrong "web runs $(pgrep -fc 'sleep 100000') times"
right "the next daemon has web after $(show NRestarts) restart(s)"
