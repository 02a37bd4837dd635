# shellcheck shell=sh
# A file has a mistake. Neither "systemctl reload" nor the installation of a new version should cost a program.
conf <<C
[program:web]
command=sleep 100000
C
reach web RUNNING
web=$(supervisorctl pid web)
echo 'startsecs=soon' >>/etc/supervisor/conf.d/test.conf
systemctl reload supervisor && wrong "the reload succeeds"
journalctl -u supervisor -o cat | grep -q 'CANT_REREAD.*startsecs' || wrong "the journal does not name the mistake"
dpkg -i /root/supvisors.deb >/root/installed 2>&1 || wrong "the package cannot be installed: $(tail -n 1 /root/installed)"
grep -q startsecs /root/installed || wrong "the installation does not name the mistake: $(tail -n 1 /root/installed)"
[ "$(supervisorctl pid web)" = "$web" ] && right "web runs on" || wrong "web had process $web, and now $(supervisorctl pid web)"
