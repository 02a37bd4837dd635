#!/bin/bash
# An app without a spare gets a wrong password, and the user's correction is wrong too. Each restart ends with 1 while
# the site gives 500, although the ready_check passes. A page that gave 503 before a restart only warns.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1 own=soak=1
version v1 '' max_per_node=1 ready_timeout=4 'ready_check=http://127.0.0.1:%(port)d/health'
mv "$d/v1/bin/web" "$d/v1/bin/server"
script "$d/v1/bin/web" "[ \$DB_PASSWORD = correct-one ] || set -- sick; exec ./bin/server \"\$@\""
gates
form
must 0 sv 1 secret set shop DB_PASSWORD <<<correct-one
launch v1
must 0 sv 1 secret set shop DB_PASSWORD <<<mistyped-one
must 1 sv 1 restart --rolling shop
must 0 sv 1 secret set shop DB_PASSWORD <<<mistyped-two
ends_with 1 'the site does not serve: .* gives status 500' sv 1 restart --rolling shop
must 2 sv 1 doctor

must 0 sv 1 secret set shop DB_PASSWORD <<<correct-one
must 0 sv 1 restart --rolling shop
expect "after the correction" 'v1 n1 200' ask 1 /

from_now_on warm=1000 v1
must 0 sv 1 restart --force shop
ends_with 0 'warning: .* gives status 503' sv 1 restart shop
right "a restart ends with 0 only if the site serves, or is in maintenance mode"
