#!/bin/bash
# user=root is what the daemon's own CRIT message advises; in a container FROM scratch, without /etc/passwd, it (and
# user=0) must work.
# needs: root
. "$(dirname "$0")/../lib.bash"
cp "$SUPERVISORD" "$d"/d
bad=
for u in root 0; do
	printf '[supervisord]\nnodaemon=true\nuser=%s\nlogfile=/log\npidfile=/pid\n' $u >"$d"/s.conf
	follow "$d"/out 'started with pid' chroot "$d" /d -n -c /s.conf || bad="$bad user=$u: $(head -1 "$d"/out);"
	wait
done
[ -z "$bad" ] && {
	echo "right: root is root without /etc/passwd"
	exit 0
}
echo "wrong:$bad"
exit 1
