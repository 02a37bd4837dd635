#!/usr/bin/env python3
# examples/apps/node has one replica. It should lose no GET, POST or slow request in a deploy that cannot start, a good
# one, a rollback, a restart and an upgrade in place. "make nightly" does more of this, with all examples.
# needs: root ip unshare setpriv
# weight: 16


from app_requests import Trial

Trial("node", 1).play(deploys=2)
