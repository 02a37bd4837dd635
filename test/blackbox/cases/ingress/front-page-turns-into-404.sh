#!/bin/bash
# A version whose front page turns into 404 is rolled back, unless visitors get other pages from it, or it passes an HTTP check.
# needs: root curl ip ss unshare
# weight: 3
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version v1
version api
version checked '' 'ready_check=http://127.0.0.1:%(port)d/health'
sed -i "s|if page == 'hold': wait(key)|if page == '': return self.answer(404)|" "$d"/{api,checked}/bin/web
# visit PATH: a visitor requests this path until the file calm exists.
visit() { until [ -e "$d/calm" ] || [ ! -d "$d" ]; do ask 1 "$1" >/dev/null && sleep 0.1; done; }
gates
form
launch v1
visit / &
visit /status/302 &
ends_with 1 'gives status 404 \(previous version: status 200\).*--soak 0' ship 1 api
expect "after the rollback" 'v1 n1 200' ask 1 /
must 0 ship 1 checked
must 0 sv 1 rollback shop --soak 0
visit /items &
must 0 ship 1 api
touch "$d/calm"
right "only the version that answers nothing was rolled back"
