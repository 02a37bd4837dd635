#!/bin/bash
# Six single daemons, and each way to name one. A command must never reach another daemon than the order of the manual says.
# needs: root unshare ip
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../client.bash"
port=34930
for n in 0 1 2 3 4 5; do
	host $n
	guarded $n
	boot $n
done
running 0 1 2 3 4 5
reaches() {
	local n=$1 what=$2; shift 2
	said=$(me "$@" status)
	[ "$(grep -owE 'p[0-9]' <<<"$said" | sort -u | xargs)" = "p$n" ] || wrong "$what: status should show p$n, and says: $(last "$said")"
}
reaches 0 "never logged in"
[ -z "$(find "$HOME" -type f)" ] || wrong "a client that has never logged in writes files"
invite 1 a read
log_in "$svc" --name prod
reaches 1 "the context comes before the system's file"
invite 2 a read
said=$(me login - --name stage <<<"$svc") || wrong "login - fails: $(last "$said")"
reaches 2 "the last login is the current context"
said=$(me context)
grep -qw prod <<<"$said" && grep -qw stage <<<"$said" || wrong "context does not list both: $said"
grep -qE 'sv[ct]_.{20}' <<<"$said" && wrong "context prints a secret"
me context use prod >/dev/null
reaches 1 "after context use prod"
cp "$d/3/s.conf" supervisord.conf
reaches 3 "a file in the current folder comes before the context"
invite 4 a read
saved=$(find "$HOME" -type f -exec sha256sum {} + | sort)
export SUPVISORS_LOGIN=$svc
reaches 4 "SUPVISORS_LOGIN comes before the file in the current folder"
[ "$(find "$HOME" -type f -exec sha256sum {} + | sort)" = "$saved" ] || wrong "the pipeline's login was saved"
reaches 2 "--context comes before SUPVISORS_LOGIN" --context stage
reaches 5 "-c comes first" -c "$d/5/s.conf"
reaches 5 "-s comes first" -s "http://127.0.0.1:$((port + 5))" -u ops -p secret
# What is named and wrong does not fall through to the next in the order.
said=$(SUPVISORS_LOGIN=${svc:0:30} me status) && wrong "a cut SUPVISORS_LOGIN ends with 0: $(last "$said")"
said=$(me --context nosuch status) && wrong "an unknown context ends with 0: $(last "$said")"
unset SUPVISORS_LOGIN
rm supervisord.conf
reaches 1 "--context has not changed the current one"
me logout stage >/dev/null
reaches 1 "after logout of the other context"
me --context stage status >/dev/null && wrong "the context stage works after its logout"
me logout >/dev/null
reaches 0 "after the last logout"
right "each way reaches its daemon, in the order of the manual"
