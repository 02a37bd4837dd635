#!/bin/bash
# A user misspells some options. "supvisors check" should name the right option for each, as it does for logfil
# (logfile).
. "$(dirname "$0")/../lib.bash"
conf $'histori=false\nrestore_stat=true' <<'X'
[inet_http_server]
port=127.0.0.1:41503
allowed_host=a
[rpcinterface:supvisors]
supvisors_list=127.0.0.1:41503
synchro_option=LIST
X
said=$(check)
for names in histori:history restore_stat:restore_state allowed_host:allowed_hosts synchro_option:synchro_options; do
	grep "${names%:*}\b" <<<"$said" | sed "s/${names%:*}\b//" | grep -qw "${names#*:}" || missing+=" ${names%:*}"
done
[ -z "$missing" ] && right "each right name is told"
wrong "check does not name the right option for:$missing"
