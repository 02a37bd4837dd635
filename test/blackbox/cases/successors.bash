# The functions for cases in which a set replaces an exclusive program. Source it after lib.bash.
. "$(dirname "${BASH_SOURCE[0]}")/apps.bash"
nodes=3
mkdir "$d/set"

# The work of all forms takes one lock. A run that finds the lock taken adds a line to $d/flags/overlaps. A service keeps
# the lock for a second after the signal to stop.
cat >"$d/work" <<X
#!/usr/bin/env python3
import fcntl, os, signal, sys, time
def note(file):
    with open('$d/flags/' + file, 'a') as f: print(sys.argv[1], os.environ['CASE_NODE'], file=f)
def end(*_): time.sleep(1); os._exit(0)
signal.signal(signal.SIGTERM, end)
lock = open('$d/work')
try: fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
except OSError: note('overlaps')
note('runs')
time.sleep(0.7 if sys.argv[2] == 'job' else 1000)
X
chmod 755 "$d/work"

# define FORM NAME [NODES]: makes this the set's only exclusive program. FORM is replica, job, quorum or quorum-job.
define() {
	local kind=service lines=autostart=false
	rm -f "$d/set/rules.xml"
	case $1 in
	replica) lines=$'replicas=1\nexclusive=true'${3:+$'\n'nodes=$3} ;;
	job) kind=job lines=$'replicas=1\nschedule=* * * * * *' ;;
	quorum-job) kind=job lines='schedule=* * * * * *' ;;
	esac
	current=$1/$2
	printf '[program:%s]\ncommand=%s\n%s\n' "$2" "$d/work $current $kind" "$lines" >"$d/set/a.conf"
	[[ $1 != quorum* ]] || cat >"$d/set/rules.xml" <<-X
		<root><application name="$2"><start_sequence>1</start_sequence><programs><program name="$2">
		<start_sequence>1</start_sequence><identifiers>${3:-*}</identifiers><partition_policy>QUORUM</partition_policy>
		</program></programs></application></root>
	X
}

has_run_last_or_overlapped() { [ -e "$d/flags/overlaps" ] || tail -n 1 "$d/flags/runs" 2>/dev/null | grep -q "^$1 "; }

# takes_over FORM/NAME: waits until this program does the work, and requires that no two programs have overlapped.
takes_over() {
	await "$1 does not run" has_run_last_or_overlapped "$1"
	[ ! -e "$d/flags/overlaps" ] || wrong "$(head -n 1 "$d/flags/overlaps") has started beside another program"
}

# change_to FORM NAME [NODES]: applies that program, and requires that it takes over.
change_to() {
	define "$@"
	must 0 sv 1 apply --yes --soak 1 "$d/set"
	takes_over "$current"
}

# fail_to_change FORM NAME [NODES]: applies that program beside one that fails on n3, and requires that the old one returns.
fail_to_change() {
	local before=$current
	define "$@"
	printf '[program:broken]\ncommand=false\nstartretries=0\nnodes=n3\n' >"$d/set/broken.conf"
	must 1 sv 1 apply --yes --soak 1 "$d/set"
	rm "$d/set/broken.conf"
	current=$before
	takes_over "$current"
}
