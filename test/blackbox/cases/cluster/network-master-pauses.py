#!/usr/bin/env python3
# The virtual machine of a classic cluster's Master pauses for 4 s. With default settings, the node should stay the
# Master, and no program should restart or run twice.
# needs: root ip unshare setpriv
# weight: 3


from link_table import play

play("pause", "list", "master", seconds=15)
