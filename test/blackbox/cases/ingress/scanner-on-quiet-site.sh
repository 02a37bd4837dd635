#!/bin/bash
# Three quiet sites each fail three requests, which enter at a node without a replica. A scanner's requests are no
# problem. A failing front page is one, and so is a failing path that has worked before.
# needs: root curl ip ss unshare
# weight: 6
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2
version v1 '' nodes=n1
name=blog domain=http://blog.test version blog sick nodes=n1
name=wiki domain=http://wiki.test version wiki '' nodes=n1
sed -i "s/if page == 'hold': wait(key)/if body == b'fail': return self.answer(500)/" "$d/wiki/bin/web"
gates
form
for code in v1 wiki blog; do must 0 ship 1 "$code" --soak 0; done
host=wiki.test expect "the wiki" ' 200' ask 2 /save -d x
must 0 sv 2 apps # The node collects its counts, so the success precedes the failures.
expect "the scanner" ' 501' ask 2 '/status/501/{xmlrpc,login,shell}.php' -d x
host=blog.test expect "the blog" ' 500' ask 2 '/?[1-3]'
host=wiki.test expect "the wiki" ' 500' ask 2 '/save?[1-3]' -d fail
is_reported() { sleep 1 && sv 2 doctor | grep -q "$1:web.*requests keep failing"; }
await $((40 + PATIENCE)) "doctor does not report the path that has worked" is_reported wiki
await "doctor does not report the failing front page" is_reported blog
is_reported shop && wrong "three requests of a scanner are a problem: $(sv 2 doctor)"
right "only the confirmed failures are problems"
