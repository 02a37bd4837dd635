#!/bin/bash
# A member is cloned with the name that join has written to its configuration. The user follows the advice of doctor and
# join on the clone, which should then be a node of its own beside its original.
. "$(dirname "$0")/../lib.bash"
port=47340
member() {
	mkdir -p "$d/$1/conf.d"
	cat >"$d/$1/s.conf" <<-X
		[supervisord]
		logfile=$d/$1/d.log
		pidfile=$d/$1/d.pid
		childlogdir=$d/$1
		state_dir=$d/$1/state
		[unix_http_server]
		file=$d/$1/s.sock
		[inet_http_server]
		port=127.0.0.1:$((port + $1))
		[include]
		files=$d/$1/conf.d/*.conf
	X
}
on() { "$SUPERVISORCTL" -s "unix://$d/$1/s.sock" "${@:2}" 2>&1; }
says() { on "${@:2}" | grep -E "$1"; }
has_nodes() { [ "$(on 1 instance_status | grep -c ' RUNNING ')" = "$1" ]; }
join() { "$SUPERVISORD" join "$token" -c "$d/$1/s.conf" --yes "${@:2}"; }
for n in 1 2 3; do member $n; done
ends_with 0 '' "$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes --name n1
start 1
soon says OPERATION 1 sstate || untried "n1 does not start"
token=$(on 1 join-token --uses 2 | tail -n 1)
ends_with 0 '' join 2 --name n2
start 2
soon has_nodes 2 || untried "the cluster is not complete"
kill -STOP "$node2"
cp -a "$d/2/state" "$d/2/conf.d" "$d/3"
kill -CONT "$node2"
start 3
soon says 'copy of n2.*own identifier=' 3 doctor || wrong "doctor says on the clone: $(on 3 doctor)"

ends_with 1 'another identifier=.*only if no file sets.*'$'\n''(/[^:]*):([0-9]+) sets identifier = n2' join 3
sed -i "${BASH_REMATCH[2]}s/n2/n3/" "${BASH_REMATCH[1]}"
ends_with 0 'n3 is a node of the cluster\.' join 3 --restart
soon has_nodes 3 || wrong "after the advice: $(on 1 instance_status)"
ends_with 0 'n3 is a node of the cluster already' join 3 --restart
right "the clone is n3, and n2 is still a member"
