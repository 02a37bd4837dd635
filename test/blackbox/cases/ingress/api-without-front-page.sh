#!/bin/bash
# An API gives 500 for its front page, and passes an HTTP ready_check. Its deploys only warn, even after one without the check has failed.
# needs: root curl ip ss unshare
# weight: 2
. "$(dirname "$0")/../lib.bash"
. "$(dirname "$0")/../ingress.bash"
nodes=1
version api sick 'ready_check=http://127.0.0.1:%(port)d/health'
version bare sick ready_timeout=6
gates
form
ends_with 1 'give it an HTTP ready_check' ship 1 bare
ends_with 1 'give it an HTTP ready_check' ship 1 bare
ends_with 0 'warning: .*unless the program has no front page' ship 1 api
ends_with 0 'warning: .*unless the program has no front page' ship 1 api
must 0 sv 1 apps shop
right "the API keeps its status 0"
