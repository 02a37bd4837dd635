#!/bin/bash
# The disk of the state folder is full, and later read-only. A command whose change is only in memory should take effect
# and fail. A command that stores nothing should succeed, and doctor should advise by the cause.
# needs: root unshare
[ -n "$HAS_OWN_MOUNTS" ] || HAS_OWN_MOUNTS=1 exec unshare --mount "$0"
. "$(dirname "$0")/../lib.bash"
port=47310
mkdir "$d/disk"
mount -t tmpfs -o size=2m,mode=755 none "$d/disk" || skip "needs to mount a tmpfs"
trap 'umount -l "$d/disk"; finish' EXIT
configure() {
	conf "state_dir=$d/disk/state"$'\nhistory=false\nleftovers=ignore\n'"$1" <<-X
		[inet_http_server]
		port=127.0.0.1:$port
		tokens_only=true
		[program:web]
		command=sleep 1000
		startsecs=0
		[program:report]
		command=true
		schedule=@every 1s
		[program:backup]
		command=true
		schedule=@daily
	X
}
fails() { ends_with 1 "$1.*cannot write it to disk" ctl "${@:2}"; }
is_silent() {
	ends_with 0 '' ctl "$@"
	[[ $said != *warning* ]] || wrong "$* says: $said"
}
doctor_says() { ctl doctor | grep -E "$1"; }

configure
up
is_silent token create ann --role admin
is_silent token create bob --role admin
echo "$said" >"$d/bob"
is_silent stop backup
cat /dev/zero >"$d/disk/filler" 2>/dev/null
soon doctor_says 'cannot save' || untried "the job has not tried to store its next run"
fails 'report: ERROR' stop report
fails 'backup: ERROR' start backup
is_silent stop web
is_silent start web
is_silent token list
fails '' token create ci
fails '' token revoke ann
[ "$(grep -c "cannot write" <<<"$said")" = 1 ] || wrong "token revoke repeats itself: $said"
ends_with 1 'cannot write it to disk' "$SUPERVISORCTL" -s "http://127.0.0.1:$port" --token-file "$d/bob" \
	token revoke bob
rm "$d/disk/filler"
is_silent token revoke ci
is_silent stop report

kill "$pid"
wait "$pid"
configure restore_state=true
up
reach web RUNNING
mount -o remount,ro "$d/disk" || untried "the disk cannot be made read-only"
fails 'web: ERROR' stop web
fails 'web: ERROR' stop web
is web STOPPED || wrong "the failed stop has had no effect"
is_silent start web # The next boot starts web too.
is_silent restart web
fails 'backup, report, web: ERROR' stop all
soon doctor_says 'make the file system writable' || wrong "doctor says: $(ctl doctor)"
doctor_says 'free some|is full' && wrong "doctor calls a read-only disk full"
mount -o remount,rw "$d/disk"
is_silent start web
right "only the changes that are not on disk fail"
