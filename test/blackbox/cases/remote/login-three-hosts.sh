#!/bin/bash
# Three hosts with the package's configuration, one command on each, one on the laptop.
# shellcheck disable=SC2011,SC2012 # These paths have no spaces.
# needs: root unshare ip curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34900
for n in 1 2 3; do
	host $n
	boot $n
done
before=$(cat "$d"/?/s.conf "$d"/?/conf.d/p.conf)
enrol 1 cluster init
svj=$(string svj "$said")
svc=$(string svc "$said")
[ -n "$svj" ] && [ -n "$svc" ] || wrong "cluster init does not print a join and a login command: $(last "$said" 2)"
on 1 instance_status | grep -qE '^box .* RUNNING ' || wrong "after cluster init --restart, the node box (the host's name) is not in a cluster"
for n in 2 3; do
	enrol $n join "$svj" --name n$n
	on $n instance_status | grep -qE '^box .* RUNNING ' || wrong "join --restart has ended before n$n was in the cluster"
done
[ "$(cat "$d"/?/s.conf "$d"/?/conf.d/p.conf)" = "$before" ] || wrong "a file of the package or of the user was changed"
for n in 1 2 3; do
	[ "$(ls "$d/$n/conf.d" | wc -l)" = 2 ] || wrong "host $n has not got one included file: $(ls "$d/$n/conf.d" | xargs)"
	for scheme in http https; do
		code=$(http --cacert "$d/1/d.state/ca.crt" "$scheme://127.0.0.1:$((port + n))/supervisor/getState")
		[[ $code = 40[13] ]] || wrong "the new port of host $n answers $code to $scheme without a token"
	done
done
log_in "$svc"
[ -n "$(find "$XDG_CONFIG_HOME/supvisors" -type f -perm 600)" ] || wrong "login has saved no file of mode 0600 below XDG_CONFIG_HOME/supvisors"
open=$(find "$HOME" -type f -size +0 -perm /077)
[ -z "$open" ] || wrong "others can read ${open#"$HOME"/}"
soon status_shows 1 2 3 || timed_out "status does not show the programs of all nodes: $(last "$(me status)" 3)"
# The login is an admin's, and all nodes have fleet=true.
mkdir set
printf '%s\n' "[program:new]" "command=sh -c 'echo \$\$ >%(here)s/new; exec sleep 1000'" >set/new.conf
said=$(me apply --yes --soak 1 set) || wrong "apply from the laptop fails: $(last "$said")"
for n in 1 2 3; do lives "$(cat "$d/$n/new")" || wrong "the set does not run on host $n"; done
right "three commands make a closed cluster, and the laptop sees and changes all of it"
