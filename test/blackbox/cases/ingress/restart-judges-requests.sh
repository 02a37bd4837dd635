#!/bin/bash
# With a mistyped secret, the front page works, but each order fails. The restart halts at the spare, although it runs
# through another node, and an alert names the secret. A correct value then passes.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=2 own=soak=5
version v1
sed -i "s/do_POST = do_GET/def do_POST(self): self.rfile.read(7); self.answer(500 if env.get('KEY') == 'mistyped' else 200)/" "$d/v1/bin/web"
gates "[notify:default]
command=sh -c 'cat >>$d/flags/alerts'"
form
launch v1
before=$(live web)
other=1
[[ $before != *' n1 '* ]] || other=2
traffic 1 2

must 0 sv 1 secret set shop KEY <<<mistyped
ends_with 1 'the spare .* changed secrets: [0-9]+ of [0-9]+ requests failed' sv $other restart --rolling shop
[ "$(live web)" = "$before" ] || wrong "the old replica does not serve alone: $(live web)"
await "no alert names the secret" grep -qs 'KEY, and the next start will use it' "$d/flags/alerts"

must 0 sv 1 secret set shop KEY <<<correct-one
must 0 sv $other restart --rolling shop
calm
right "failing orders halt the restart, and good ones pass"
