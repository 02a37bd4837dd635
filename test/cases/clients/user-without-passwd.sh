#!/bin/bash
# user=root is what the daemon's own CRIT message advises; in a container FROM scratch, without /etc/passwd, it (and
# user=0) must work.
# needs: root
D=$(mktemp -d)
trap 'rm -rf $D' EXIT
cp "$SUPERVISORD" "$D"/d
bad=
for u in root 0; do
	printf '[supervisord]\nnodaemon=true\nuser=%s\nlogfile=/log\npidfile=/pid\n' $u >"$D"/s.conf
	timeout 2 chroot "$D" /d -n -c /s.conf >"$D"/out 2>&1
	grep -q 'started with pid' "$D"/out || bad="$bad user=$u: $(head -1 "$D"/out);"
done
[ -z "$bad" ] && {
	echo "right: root is root without /etc/passwd"
	exit 0
}
echo "wrong:$bad"
exit 1
