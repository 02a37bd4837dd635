#!/bin/bash
# The nemesis plays a fixed seed. A secret is replaced and the app is restarted during one split, and the replicas of the
# cut-off host fall sick in another. Neither healing should undo a command, stop the site or lose a row.
# needs: root ip unshare setpriv
# weight: 12
exec "$(dirname "$0")/../../../nightly/nemesis/run" 226 --rounds 2 --fault split --fault 'sick split'
