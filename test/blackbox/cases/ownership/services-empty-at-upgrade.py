#!/usr/bin/env python3
# An upgrade in place of the node with the proxy must not take a running endpoint out of its file.
# CONTROL=1 leaves the trigger out.
# needs: root ip

import signal

from _owner import front

front(lambda node: node.signal(signal.SIGUSR1), "upgrades in place")
