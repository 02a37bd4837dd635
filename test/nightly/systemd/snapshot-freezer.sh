# shellcheck shell=sh
# A user saves the data of an app that keeps writing. The cgroup freezer should pause the app, so that the archive has
# the files of one instant and the app gets no signal. If the daemon is killed in the pause, the app should run again.
conf <<C
[supervisord]
fleet=true
C

# The writer has left the program's session. It appends each row to the file "first", and then to "second". The large
# file is copied between these two, and again in the pause, because it is open for writing.
mkdir ledger
cat >ledger/writer.pl <<'C'
use POSIX "setsid";
$SIG{CONT} = sub { open my $file, ">", "data/signalled" };
if (fork) { sleep while 1 }
setsid;
my ($first, $large, $second) = map { open my $file, ">", "data/$_" or die $!; $file } qw(first large second);
syswrite $large, "x" x 8e6;
for (my $row = 1; ; $row++) {
	syswrite $_, "$row\n" for $first, $second;
	select undef, undef, undef, 0.005;
}
C
cat >ledger/supvisors.conf <<C
[app:ledger]
path=/srv/ledger
shared=data/
sticky=true
[program:writer]
command=perl writer.pl
C
# on-freeze.pl EVENTS [PID] ends when the kernel reports that a cgroup is frozen, and kills the process at that moment.
cat >on-freeze.pl <<'C'
my ($path, @pids) = @ARGV;
alarm 120;
open my $events, "<", $path or die "$path: $!";
vec(my $watched, fileno $events, 1) = 1;
while (sysseek $events, 0, 0 and sysread $events, my $text, 100) {
	if ($text =~ /frozen 1/) { kill KILL => @pids; exit 0 }
	select undef, undef, my $changed = $watched, undef;
}
die "$path: $!";
C
# The machine's root file system is too full for a snapshot.
mount -t tmpfs -o size=4G,mode=755 tmpfs /srv
supervisorctl deploy ledger --soak 1 || wrong "the deploy fails"

data=/srv/ledger/shared/data
rows() { wc -l <"$1"; }
is_writing() {
	before=$(rows $data/second)
	sleep 1
	[ "$(rows $data/second)" -gt "$before" ]
}
# on_freeze [PID]: starts on-freeze.pl with a real-time priority, so that it cannot miss a short pause.
on_freeze() {
	chrt 1 perl on-freeze.pl "$(cgroup_of ledger:writer_0)/cgroup.events" "$@" &
}
wait_for 30 is_writing || wrong "the app does not write"

acknowledged=$(rows $data/second)
on_freeze
supervisorctl data save ledger ledger.tar.gz || wrong "data save fails"
wait $! || wrong "the app's cgroup was not frozen"
is_writing || wrong "the app stays paused after the snapshot"
[ ! -e $data/signalled ] || wrong "the app has received SIGCONT"
tar -xzf ledger.tar.gz shared/data/first shared/data/second || wrong "the archive lacks the files"
first=$(rows shared/data/first) second=$(rows shared/data/second)
[ "$second" -ge "$acknowledged" ] || wrong "the archive has only $second of $acknowledged rows"
[ "$first" = "$second" ] || [ "$first" = $((second + 1)) ] || wrong "the archive's files have $first and $second rows"

on_freeze "$(show MainPID)"
if supervisorctl data save ledger cut.tar.gz; then wrong "data save succeeds although the daemon was killed"; fi
wait $! || wrong "the app's cgroup was not frozen a second time"
[ ! -e cut.tar.gz ] || wrong "the interrupted save has left an archive"
reach ledger:writer_0 RUNNING 120
wait_for 30 is_writing || wrong "the app stays paused after the daemon was killed"
right "the freezer gave a snapshot with $second rows in both files, and the app survived a kill in the pause"
