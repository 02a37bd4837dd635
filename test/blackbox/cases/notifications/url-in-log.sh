#!/bin/bash
# The address of a webhook of Slack, Discord or Mattermost is its password. When the server cannot be reached, the
# daemon should not write that password into its log, which every login with the role read can see. CONTROL=1 has the
# secret in no address.
. "$(dirname "$0")/../lib.bash"
secret=k7Qx2mVb9RtZ4wLp
path=/services/T01/B02/$secret
[ -z "$CONTROL" ] || path=/hook
conf <<X
[notify:chat]
url=http://127.0.0.1:32791$path
gather=0
[program:bad]
command=false
startretries=0
X
up
reach bad FATAL
soon grep -aq 'notify' "$d/d.log" || timed_out "the log does not tell that the webhook cannot be reached"
ctl maintail | grep -q $secret && wrong "maintail shows the secret of the webhook: $(grep -a -m 1 $secret "$d/d.log" | cut -d' ' -f3-)"
right "the log names the receiver without its secret"
