#!/bin/bash
# systemd-resolved and NetworkManager replace the target of /etc/resolv.conf by a rename. A program with readable must
# still read it. The case has its own /etc and /run.
# needs: root
. "$(dirname "$0")/../lib.bash"
[ "$CASE_MOUNTED" ] || {
	unshare -m true 2>/dev/null || skip "needs mount namespaces"
	CASE_MOUNTED=1 unshare -m "$0"
	exit
}
mount -t tmpfs run /run || skip "needs a /run of its own"
mkdir -p /run/up /run/work /run/systemd/resolve "$d/app"
mount -t overlay etc -o lowerdir=/etc,upperdir=/run/up,workdir=/run/work /etc || skip "needs an /etc of its own"
file=/run/systemd/resolve/stub-resolv.conf
echo 'nameserver 127.0.0.53' >$file
ln -sfn ..$file /etc/resolv.conf
conf <<X
[program:web]
command=/bin/sh -c 'while :; do cat /etc/resolv.conf; sleep 0.5; done'
readable=$d/app
redirect_stderr=true
X
check | grep -q Landlock && skip "needs Landlock"
up
soon eval 'ctl tail web | grep 127.0.0.53' || untried "$(ctl tail web | head -n 1)"
echo 'nameserver 127.0.0.54' >$file.new
mv $file.new $file
soon eval 'ctl tail web | grep 127.0.0.54' && right "the program reads the new file"
wrong "the program has lost its name servers: $(ctl tail web | grep . | tail -n 1)"
