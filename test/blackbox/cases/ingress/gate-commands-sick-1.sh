#!/bin/bash
# With one replica, deploy, rollback, drain, rebalance and restart halt if the new front page gives 500.
# needs: root curl ip ss unshare
# weight: 14
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
. "$(dirname "$0")/../gate.bash"
play_commands 1 sick
