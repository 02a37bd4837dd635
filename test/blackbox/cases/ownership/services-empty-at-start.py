#!/usr/bin/env python3
# A daemon that starts again must not replace a good file by an empty one before it has heard its peers.
# CONTROL=1 leaves the trigger out.
# needs: root ip


from _owner import front

front(lambda node: (node.kill(), node.start()), "starts of the daemon")
