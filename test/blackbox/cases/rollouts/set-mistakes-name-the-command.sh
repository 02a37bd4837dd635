#!/bin/bash
# A newcomer makes the usual mistakes with a set. Each answer must name the right command, and that command must work.
# A script must read nothing new on the standard output, and the advice is not part of the daemon's faults.
. "$(dirname "$0")/../lib.bash"
port=29915
conf </dev/null
up
cd "$d" || untried "there is no folder"
mkdir programs
write_worker() { printf '[program:worker]\ncommand=sleep %s\nreplicas=1\n' "$1" >programs/worker.conf; }
apply() { ends_with 0 'is in use' ctl apply --yes --soak 0 "$@"; }
sleeps() { [ "$(tr '\0' ' ' <"/proc/$(ctl pid worker:worker_0)/cmdline")" = "sleep $1 " ]; } 2>/dev/null
init=("$SUPERVISORD" cluster init -c "$d/s.conf" --port "127.0.0.1:$port" --yes --restart)

write_worker 1000
ends_with 1 $'restart the daemon\n.*supvisors cluster init' ctl apply --yes programs/
if [ "$(id -u)" = 0 ]; then
	chmod a+rx "$d"
	cp "$SUPERVISORD" "$d/supvisors" # The other user may not be able to reach the binary.
	as_nobody() { setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups "$d/supvisors" "$@"; }
	ends_with 1 'with sudo' as_nobody "${init[@]:1}"
	[[ $said != *--restart* ]] || wrong "cluster init without sudo blames --restart: $said"
fi
ends_with 0 '' "${init[@]}"

ends_with 1 'supervisorctl apply' ctl deploy programs/
apply programs/
soon sleeps 1000 || timed_out "the worker does not run"

write_worker 2000
ends_with 0 'apply FOLDER' ctl_on_terminal update
ends_with 0 'apply FOLDER' ctl_on_terminal reread
ends_with 0 '^$' ctl update
cp s.conf valid.conf
printf '[program:typo]\ncommand=sleep 1\nstartsecs=abc\n' >>s.conf
said=$(ctl_on_terminal update)
[[ $said == *CANT_REREAD* && $said != *'apply FOLDER'* ]] || wrong "update blames the set for an error in the daemon's file: $said"
mv valid.conf s.conf
apply programs/
soon sleeps 2000 || timed_out "apply has not changed the worker"

ends_with 1 $'no app has that name\n.*supervisorctl apply --back' ctl rollback worker
apply --back
soon sleeps 1000 || timed_out "apply --back has not restored the worker"

printf '#!/bin/sh\nexec sleep 3000\n' >programs/work.sh
chmod +x programs/work.sh
printf '[program:worker]\ncommand=./work.sh\nreplicas=1\n' >programs/worker.conf
ends_with 0 'left out: work.sh .a set has only the visible files \*.conf.*carries no code' ctl_on_terminal apply --plan programs/
mv programs/work.sh "$d/installed.sh"
sed -i "s|./work.sh|$d/installed.sh|" programs/worker.conf
apply programs/
soon sleeps 3000 || timed_out "the installed script does not run"

ends_with 1 $'releases lists them\n.*delete its section.*supervisorctl apply' ctl undeploy worker --yes
ends_with 0 'still running.*delete its section.*apply FOLDER' ctl_on_terminal remove worker
ends_with 0 stopped ctl stop worker
ends_with 0 'removed process group.*delete its section.*apply FOLDER' ctl_on_terminal remove worker
: >programs/worker.conf
apply programs/
ends_with 0 '^$' ctl avail
[[ $(ctl doctor) != *worker* ]] || wrong "doctor still misses the worker: $(ctl doctor)"
right "each mistake names the command that works"
