#!/bin/bash
# The client sends only the changed files of a folder or an archive. A delta has the limits of a whole archive, and cannot use another app's files.
# race
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../apps.bash"
nodes=1
program=$'soak=0\nmaxbytes=3MB\n[program:web]\ncommand=sleep 1000\nstartsecs=0'
app shop <<<$'[app:shop]\n'"$program"
app blog <<<$'[app:blog]\n'"$program"
head -c 2000000 /dev/urandom | split -b 50000 - shop/lib
bare

# The relay on the port of node 2 appends all requests to the file "sent" before it passes them on.
python3 - $((port + 2)) $((port + 1)) <<'X' &
import contextlib, os, socket, sys, threading
def copy(source, target, name):
    with open(name, 'ab', 0) as log, contextlib.suppress(OSError):
        while data := source.recv(65536):
            log.write(data)
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
server = socket.create_server(('127.0.0.1', int(sys.argv[1])))
while True:
    client, node = server.accept()[0], socket.create_connection(('127.0.0.1', int(sys.argv[2])))
    for args in (client, node, 'sent'), (node, client, os.devnull):
        threading.Thread(target=copy, args=args).start()
X
await "the relay does not listen" sv 2 pid
# deploys KILOBYTES SOURCE: the deploy sends less than that, and the node then has the files of the folder shop.
deploys() {
	: >sent
	must 0 sv 2 deploy "$2"
	[ "$(wc -c <sent)" -lt "${1}000" ] || wrong "the deploy of $2 has sent $(wc -c <sent) bytes"
	diff -r shop "$(find 1 -path '*/shop/current')/" || wrong "the node has other files than $2"
}
kept_archives() { find 1 -path "*/$1/*.archive" | sort -V; }

deploys 2200 shop
must 0 sv 1 deploy blog
echo new >shop/added
echo new >shop/libaa
rm shop/libab
touch -d yesterday shop/*
must 3 sv 1 deploy shop --plan
[ "$(grep -E '^  (added|changed|removed) ' <<<"$said" | xargs)" = "added added changed libaa removed libab" ] || wrong "the plan says: $said"
deploys 100 shop
tar czf shop.tgz shop
deploys 100 shop.tgz
get port+1 /ops/releases | grep -q "$(sha256sum shop.tgz | cut -c1-64)" || wrong "the version lacks the sum of the user's archive"

for file in $(kept_archives shop); do truncate -s 1000000 "$file"; done
echo newer >shop/added
must 3 sv 1 deploy shop --plan
grep -q 'files that differ are unknown' <<<"$said" || wrong "the plan hides that it cannot compare: $said"
deploys 1200 shop

# A damaged archive from curl cannot be repacked.
must 0 curl -sSf --noproxy '*' -m 75 -u ops:case-password -T shop.tgz "http://127.0.0.1:$((port + 1))/ops/apps/shop"
for file in $(kept_archives shop); do truncate -s 1000000 "$file"; done
deploys 2200 shop

# responds TEXT TOKEN PATH [FLAGS]: the response to a request has this text.
responds() {
	said=$(curl -si --noproxy '*' -m 60 -H "Authorization: Bearer $2" "http://127.0.0.1:$((port + 1))/ops/apps/$3" "${@:4}" | tr -d '\0')
	grep -qa "$1" <<<"$said" || wrong "$3 does not respond with $1: $said"
}
sum_of() { sha256sum "$(kept_archives "$1" | tail -n 1)" | cut -c1-64; }
blogger=$(sv 1 token create blogger --role operate --programs 'blog:*')
responds "$(sum_of blog)" "$blogger" blog/signature
responds '400 Bad Request' "$blogger" 'blog/signature?colour=red'
responds '400 Bad Request' "$blogger" 'blog/signature?packed=red'
responds '403 Forbidden' "$blogger" shop/signature
responds '403 Forbidden' "$(sv 1 token create reader --role read)" shop/signature
python3 -c 'print("supvisors delta 1\n" + "c\0\4" * 20000, end="")' >copies
responds NO_FILE "$blogger" "blog?base=$(sum_of shop)" -T copies
responds '403 Forbidden' "$blogger" "shop?base=$(sum_of shop)" -T copies
responds 'bytes of maxbytes' "$blogger" "blog?base=$(sum_of blog)" -T copies
printf 'supvisors delta 1\nc\0\1e%032d' 0 >mismatch
responds NO_FILE "$blogger" "blog?base=$(sum_of blog)" -T mismatch
right "only the changes travel, within the limits of an upload"
