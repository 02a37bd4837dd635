#!/bin/bash
# With one replica, deploy, rollback, drain, rebalance and restart succeed if the new front page is good.
# needs: root curl ip ss unshare
# weight: 12
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
. "$(dirname "$0")/../gate.bash"
play_commands 1 good
