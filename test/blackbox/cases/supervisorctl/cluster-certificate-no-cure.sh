#!/bin/bash
# After "cluster init" other machines must use https. A client without the cluster's authority must be told how to give
# it one: the error names ca.crt, the flag and the option. CONTROL=1 sets Go's SSL_CERT_FILE, with which the call works.
. "$(dirname "$0")/../lib.bash"
conf identifier=n1 <<'X'
[inet_http_server]
port=*:31210
username=ops
password=secret
X
"$SUPERVISORD" cluster init -c "$d/s.conf" --yes >"$d/init" 2>&1 || untried "$(tail -n 1 "$d/init")"
up
mkdir "$d/laptop"
cd "$d/laptop" || exit
echo '[supervisorctl]' >ctl.conf
if [ "$CONTROL" ]; then
	SSL_CERT_FILE=$(find "$d" -name ca.crt -not -path '*/copies/*' | head -n 1)
	export SSL_CERT_FILE
fi
call() { "$SUPERVISORCTL" -c ctl.conf -s https://127.0.0.1:31210 -u ops -p secret pid; }
if [ "$CONTROL" ]; then
	ends_with 0 "^$pid$" call
	right "the call works"
fi
ends_with 1 'signed by an unknown authority.*--cacert FILE, or ca_certs.*ca\.crt in the state folder' call
right "the error says how to specify the authority"
