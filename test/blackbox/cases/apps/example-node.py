#!/usr/bin/env python3
# A user takes examples/apps/node through two deploys, a bad deploy, a rollback, power cuts and undeploy. The app
# should serve the right version after each step, and leave no process.
# needs: root ip unshare setpriv
# weight: 16


from app_lifecycle import Lifecycle

Lifecycle("node").play()
