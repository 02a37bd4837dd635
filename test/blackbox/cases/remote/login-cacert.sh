#!/bin/bash
# A script calls a cluster by -s https://, with the authority in a flag or in its file. Calls, streams and downloads all use it.
# needs: root unshare ip openssl
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34950
first
running 1
cp "$d/1/d.state/ca.crt" ca.crt
soon eval 'on 1 tail p1 | grep -q hello' || untried "p1 has written nothing"
as=(-s "https://127.0.0.1:$((port + 1))" -u ops -p secret)
said=$(me --cacert ca.crt "${as[@]}" status)
shows "$said" 1 || wrong "status with --cacert says: $(last "$said" 2)"
said=$(me --cacert ca.crt "${as[@]}" logs p1)
grep -q hello <<<"$said" || wrong "logs with --cacert says: $(last "$said")"
follow "$d/tail" hello "$SUPERVISORCTL" --cacert ca.crt "${as[@]}" tail -f p1 || wrong "tail -f with --cacert says: $(tail -n 1 "$d/tail")"
said=$(me --cacert ca.crt "${as[@]}" backup b.tgz) && tar tzf b.tgz >/dev/null || wrong "backup with --cacert says: $(last "$said")"
printf '%s\n' "[supervisorctl]" "serverurl=https://127.0.0.1:$((port + 1))" "username=ops" "password=secret" "ca_certs=$PWD/ca.crt" >ctl.conf
said=$(me -c ctl.conf status)
shows "$said" 1 || wrong "status with ca_certs says: $(last "$said" 2)"
said=$(me "${as[@]}" status) && wrong "an unknown authority is accepted"
grep -qE -e '--cacert|ca_certs|login' <<<"$said" || wrong "the refusal of an unknown authority names no cure: $(last "$said")"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other -keyout other.key -out other.crt 2>/dev/null
for file in other.crt missing.crt; do
	said=$(me --cacert $file "${as[@]}" stop p1) && wrong "--cacert $file is accepted"
	runs 1 || wrong "with --cacert $file, the call was carried out"
done
right "--cacert and ca_certs work for calls and streams, and another authority is refused"
