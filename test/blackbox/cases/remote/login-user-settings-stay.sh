#!/bin/bash
# A host has a port, a password, a name and fleet=false, in the file that the manual has always proposed. cluster init adds only what is missing.
# needs: root unshare ip curl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34920
host 1
host 2
own 1 "[supervisord]" "identifier=mine" "fleet=false" "[inet_http_server]" "port=127.0.0.1:$((port + 1))" "username=ops" "password=secret"
boot 1
boot 2
running 1 2
files() { (cd "$d/$1" && sha256sum s.conf conf.d/*); }
sums=$(files 1)
before=$(untouched)
"$SUPERVISORD" cluster init -c "$d/1/s.conf" --restart >"$d/said" 2>&1
status=$?
[ $status = 1 ] || wrong "cluster init --restart without --yes and without a terminal ends with $status, not 1: $(tail -n 1 "$d/said")"
sleep 1
[ "$(files 1)" = "$sums" ] && [ "$(untouched)" = "$before" ] || wrong "without --yes, something was changed or restarted"
said=$(timeout 60 "$SUPERVISORD" cluster init -c "$d/1/s.conf" --yes --restart 2>&1) || wrong "cluster init fails: $(last "$said" 2)"
svj=$(string svj "$said")
svc=$(string svc "$said")
(cd "$d/1" && sha256sum --quiet -c <<<"$sums" >/dev/null 2>&1) || wrong "a file of the user was changed"
on 1 instance_status | grep -qE '^mine .* RUNNING ' || wrong "the node has lost its name: $(last "$(on 1 instance_status)")"
code=$(http -u ops:secret --cacert "$d/1/d.state/ca.crt" "https://127.0.0.1:$((port + 1))/supervisor/getState")
[ "$code" = 200 ] || wrong "the user's port answers $code to the user's password"
[ "$(http "http://127.0.0.1:9001/")" = 000 ] || wrong "the default port was opened beside the user's"
log_in "$svc"
running 1
mkdir set
printf '%s\n' "[program:new]" "command=touch $d/applied" "startsecs=0" "autorestart=false" >set/new.conf
me apply --yes --soak 1 set >/dev/null
sleep 1
[ -e "$d/applied" ] && wrong "the user's fleet=false was overridden: the node ran a set"
enrol 2 join "$svj" --name n2 --no-fleet
grep -qiE '^fleet *[=:] *true' "$d/2/s.conf" "$d"/2/conf.d/* && wrong "join --no-fleet has written fleet=true"
soon status_shows 1 2 || timed_out "status does not show both nodes: $(last "$(me status)" 2)"
right "the user's port, password, name and fleet=false stay"
