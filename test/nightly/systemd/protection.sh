# shellcheck shell=sh
# A protected unit is imported. The kernel of Debian 12 has an old Landlock: the limits hold, and doctor names the one
# that it lacks.
mkdir -p /srv/data /srv/other
chown nobody /srv/data /srv/other
touch /tmp/of-the-host
cat >/usr/local/bin/probe <<'P'
#!/bin/sh
touch /srv/other/written /srv/data/written /var/lib/web/written
ls /tmp >/srv/data/tmp
exec sleep 100000
P
chmod 755 /usr/local/bin/probe
cat >/root/web.service <<U
[Service]
ExecStart=/usr/local/bin/probe
User=nobody
ProtectSystem=strict
ReadWritePaths=/srv/data
StateDirectory=web
PrivateTmp=yes
NoNewPrivileges=yes
AmbientCapabilities=CAP_NET_BIND_SERVICE
[Install]
WantedBy=multi-user.target
U
supvisors import /root/web.service >/root/web.conf
conf </root/web.conf
reach web RUNNING
[ -e /srv/data/written ] && [ -e /var/lib/web/written ] || wrong "it cannot write its own folders"
[ -e /srv/other/written ] && wrong "it writes another folder"
grep -q of-the-host /srv/data/tmp && wrong "it sees /tmp of the host"
grep -q '^CapEff:.0*400$' "/proc/$(supervisorctl pid web)/status" || wrong "it has $(grep CapEff "/proc/$(supervisorctl pid web)/status")"
supervisorctl doctor | grep -q '6\.2' && right "the limits hold" || wrong "doctor says: $(supervisorctl doctor)"
