#!/bin/bash
# The first run of a job succeeds and leaves an upload behind. The second hangs in a command, and has detached a helper.
# time_limit must end all of the second run, and nothing of the first.
. "$(dirname "$0")/../lib.bash"
cat >"$d/job" <<X
#!/bin/sh
(setsid sh -c 'echo \$\$ >>$d/detached; exec sleep 1000' </dev/null >/dev/null 2>&1 &)
[ -e $d/hangs ] || exit 0
sh -c 'echo \$\$ >$d/command; exec sleep 1000'
echo done
X
chmod +x "$d/job"
conf <<X
[program:job]
command=$d/job
schedule=@yearly
time_limit=3
X
up
ctl start job
reach job EXITED
soon test -s "$d/detached" || wrong "the upload of the finished run was ended"
touch "$d/hangs"
ctl start job
soon test -s "$d/command" || untried "the second run does not start"
reach job EXITED
{ read -r upload && read -r helper; } <"$d/detached"
kill -0 "$upload" || wrong "the upload of the finished run was ended"
soon eval "! kill -0 $helper && ! kill -0 $(<"$d/command")" || wrong "the work of the second run goes on"
right "time_limit has ended only the second run"
