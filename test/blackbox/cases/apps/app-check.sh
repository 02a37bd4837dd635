#!/bin/bash
# supvisors check FOLDER, without a daemon: it accepts a right app and a right set, names the mistakes, and runs nothing.
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
good="[app:shop]
user=$me
prepare=touch $d/flags/prepared
[program:web]
command=./bin/web listen=%(port)d
replicas=3
port=$((port + 10))
service=web"
try() {
	said=$("$SUPERVISORD" check "$d/$1" 2>&1)
	[ $? -le 1 ]
} # 1: warnings
app good <<<"$good"
mkdir "$d/set" "$d/empty"
printf '[program:web]\ncommand=/bin/sleep 1000\nreplicas=2\n' >"$d/set/web.conf"
try good || wrong "check refuses a right app: $(grep -vE '^(warning|note|$)' <<<"$said" | head -n 1)"
try set || wrong "check refuses a right set: $(grep -vE '^(warning|note|$)' <<<"$said" | head -n 1)"
! "$SUPERVISORD" check "$d/empty" >/dev/null 2>&1 || wrong "check accepts an empty folder"
bad() {
	app bad <<<"$good"$'\n'"$(printf %b "$2")"
	! try bad || wrong "check finds no error in an app with ${2//\\n/ }"
	grep -qE "$1" <<<"$said" || wrong "the error does not name $1: $(grep -vE '^(warning|note|$)' <<<"$said" | head -n 1)"
}
bad stopwaitsecs 'stopwaitsecs=soon'
bad stopwaitsecs '[program:db]\ncommand=./bin/web\nnodes=db*\nstopwaitsecs=soon'
bad 'replicas|schedule' '[program:report]\ncommand=./bin/web\nschedule=@daily\nreplicas=2'
bad . '[app:blog]'
bad . '[supervisord]\nuser=root'
bad . '[user:eve]\npassword=x\nrole=admin'
bad . '[include]\nfiles=*.ini'
printf 'numprocs=2\nprocess_name=%%(process_num)d\n' >>"$d/set/web.conf"
! try set || wrong "check accepts a set with replicas and numprocs"
[ ! -e "$d/flags/prepared" ] && ! seen begin || wrong "check has run something"
right "check judges an app and a set without a daemon"
