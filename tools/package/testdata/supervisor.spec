# A stand-in for the package of Fedora and EPEL, with its paths, file flags and scriptlets. The Python module is that of
# Debian's package, in the folder that the macro "module" names.
Name: supervisor
Version: 4.2.5
Release: 1
Summary: Stand-in for Supervisor
License: BSD
BuildArch: noarch
AutoReqProv: no
%global __os_install_post %{nil}

%description
Stand-in for Supervisor.

%install
cd %{buildroot}
mkdir -p etc/supervisord.d etc/logrotate.d run/supervisor var/log/supervisor \
	usr/bin usr/lib/systemd/system usr/lib/tmpfiles.d usr/lib/python3/dist-packages
cp -r %{module} usr/lib/python3/dist-packages/supervisor
for command in supervisord:supervisord supervisorctl:supervisorctl pidproxy:pidproxy echo_supervisord_conf:confecho; do
	printf '#!/usr/bin/python3\nfrom supervisor.%%s import main\nmain()\n' "${command#*:}" >"usr/bin/${command%%:*}"
done
chmod 755 usr/bin/*
echo 'D /run/supervisor 0775 root root -' >usr/lib/tmpfiles.d/supervisor.conf
printf '/var/log/supervisor/*.log {\n\tmissingok\n\tweekly\n}\n' >etc/logrotate.d/supervisor
cat >etc/supervisord.conf <<END
[unix_http_server]
file=/run/supervisor/supervisor.sock
[supervisord]
logfile=/var/log/supervisor/supervisord.log
pidfile=/run/supervisord.pid
nodaemon=false
[rpcinterface:supervisor]
supervisor.rpcinterface_factory = supervisor.rpcinterface:make_main_rpcinterface
[supervisorctl]
serverurl=unix:///run/supervisor/supervisor.sock
[include]
files = supervisord.d/*.ini
END
cat >usr/lib/systemd/system/supervisord.service <<END
[Service]
Type=forking
ExecStart=/usr/bin/supervisord -c /etc/supervisord.conf
RuntimeDirectory=supervisor
[Install]
WantedBy=multi-user.target
END

%post
[ $1 -ne 1 ] || systemctl --no-reload preset supervisord.service || :

%preun
[ $1 -ne 0 ] || systemctl --no-reload disable --now supervisord.service || :

%files
%config(noreplace) /etc/supervisord.conf
%config(noreplace) /etc/logrotate.d/supervisor
%dir /etc/supervisord.d
%dir /run/supervisor
%dir /var/log/supervisor
/usr/bin/*
/usr/lib/python3/dist-packages/supervisor
/usr/lib/systemd/system/supervisord.service
/usr/lib/tmpfiles.d/supervisor.conf
