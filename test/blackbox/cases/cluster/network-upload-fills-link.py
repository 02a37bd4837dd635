#!/usr/bin/env python3
# A backup fills the uplink of a node, so that its messages arrive 1.5 s late. With default settings, no node should be
# lost, no program restarted and no job missed.
# needs: root ip unshare setpriv
# weight: 4


from link_table import play

play("upload", "join", "follower", seconds=20)
