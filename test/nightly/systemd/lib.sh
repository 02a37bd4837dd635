# shellcheck shell=sh
# The functions of the tests. The daemon is stopped when a test begins.
right() {
	echo "right: $*"
	exit 0
}
wrong() {
	echo "wrong: $*"
	exit 1
}
# conf: writes the programs of the standard input, and starts the service.
conf() {
	cat >/etc/supervisor/conf.d/test.conf
	systemctl start supervisor && return
	journalctl --no-pager -n 20
	wrong "the service does not start"
}
show() { systemctl show supervisor -p "$1" --value; }
state() { supervisorctl status "$1" | awk '{print $2}'; }
# reach PROGRAM STATE [SECONDS]
reach() { wait_for "${3:-20}" eval "[ \"\$(state $1)\" = $2 ]" || wrong "$1 is not $2: $(supervisorctl status "$1" | tr -s ' ') $(tail -n 1 /var/log/supervisor/"$1"-stderr* 2>/dev/null)"; }
wait_for() {
	n=$1
	shift
	until "$@"; do
		n=$((n - 1))
		[ $n -gt 0 ] || return 1
		sleep 1
	done
}
# cgroup_of PROGRAM: prints the folder of the cgroup that the program is in.
cgroup_of() { echo "/sys/fs/cgroup$(sed 's/^0:://' "/proc/$(supervisorctl pid "$1")/cgroup")"; }
# limit PROGRAM FILE: prints a limit of that cgroup.
limit() { cat "$(cgroup_of "$1")/$2"; }
