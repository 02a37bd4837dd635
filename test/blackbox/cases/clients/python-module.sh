#!/bin/bash
# An event listener begins with "from supervisor import childutils", as in Supervisor's documentation. After the switch
# to this product the Python module is gone. "supvisors check" should say that it needs the module.
# needs: root
. "$(dirname "$0")/../lib.bash"
[ "$CASE_MOUNTED" ] || {
	CASE_MOUNTED=1 unshare -m "$0"
	exit
}
module=$(cd / && python3 -c 'import supervisor; print(supervisor.__path__[0])' 2>/dev/null)
[ -z "$module" ] || mount -t tmpfs none "$module" || skip "needs root"
cat >"$d/listener.py" <<'X'
from supervisor import childutils
while True:
    headers, payload = childutils.listener.wait()
    childutils.listener.ok()
X
conf <<<$'[eventlistener:states]\nevents=TICK_60\nstartretries=1\n'"command=python3 $d/listener.py"
ends_with 1 'warning: .*/listener\.py imports the Python module supervisor, which is not on this machine' check
right "check names the missing module"
