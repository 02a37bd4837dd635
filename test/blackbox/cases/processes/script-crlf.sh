#!/bin/bash
# From zgldh/dify-gitlab-mr-reviewer#6 (2025): "exit status 127; not expected" and no cause. Reproduced with a script
# with Windows line ends. The log of the child says ENOENT for a file that is there; nothing names the interpreter.
# Supervisor 4.2.5: wrong.
. "$(dirname "$0")/../lib.bash"
printf '#!/bin/sh\r\nsleep 60\r\n' >"$d/job"
chmod +x "$d/job"
conf <<X
[program:a]
command=$d/job
startretries=0
X
up
reach a FATAL
seen=$(
	ctl status a
	ctl tail a stderr
	grep -a ' a ' "$d/d.log"
)
grep -qiE 'interpreter|line end|carriage|\\r' <<<"$seen" && {
	echo "right: the user is told about the interpreter"
	exit 0
}
echo "wrong: all the user gets is: $(ctl status a | cut -c34-90) / $(ctl tail a stderr | sed -n "s#$d/##;1p")"
exit 1
