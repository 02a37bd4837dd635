# shellcheck shell=sh
# The package is installed again, as for a new version. The programs should run on.
conf <<C
[program:web]
command=sleep 100000
memory_max=64MB
C
reach web RUNNING
web=$(supervisorctl pid web)
dpkg -i /root/supvisors.deb
sleep 2
[ "$(supervisorctl pid web)" = "$web" ] && right "web runs on" || wrong "web had process $web, and now $(supervisorctl pid web)"
