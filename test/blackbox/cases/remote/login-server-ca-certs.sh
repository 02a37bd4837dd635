#!/bin/bash
# A node has the user's own certificate and ca_certs. A laptop without a client certificate logs in and runs commands.
# needs: root unshare ip openssl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34950
certificate() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" -keyout "$d/$1.key" -out "$d/$1.crt" "${@:2}" 2>/dev/null; }
certificate ca
certificate node -CA "$d/ca.crt" -CAkey "$d/ca.key" -addext subjectAltName=DNS:box,IP:127.0.0.1 -addext basicConstraints=CA:FALSE || skip "needs OpenSSL 3"
host 1
guarded 1
printf '%s\n' "[inet_http_server]" "certfile=$d/node.crt" "keyfile=$d/node.key" "ca_certs=$d/ca.crt" "[rpcinterface:supvisors]" >"$d/1/conf.d/tls.conf"
boot 1
running 1
said=$(openssl s_client -connect "127.0.0.1:$((port + 1))" 2>&1)
grep -q 'Acceptable client certificate' <<<"$said" || untried "the port asks for no client certificate"
invite 1 ann admin
log_in "$svc"
soon status_shows 1 || timed_out "status says: $(last "$(me status)")"
said=$(me stop p1) && not runs 1 || wrong "stop says: $(last "$said")"
right "a login needs no client certificate on a port with ca_certs"
